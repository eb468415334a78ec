using System.Globalization;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Stores the last contact with each absent member, one <c>NODE TIMESTAMP</c> per line. Without it, every restart would
/// have to assume a contact until then, and would retain more for that member.
/// </summary>
/// <remarks>An entry must not outlive a new connection. So the file is deleted before such a connection is used, and
/// contacts that were read before the latest connection are not written. Thread-safe.</remarks>
/// <param name="directory">The provider's directory.</param>
/// <param name="complaints">Reports failures, which only increase what is retained.</param>
internal sealed class AbsenceFile(string directory, Complaints complaints)
{
    // Backups leave out files with an extension.
    private readonly string _path = Path.Combine(directory, "absent.txt");
    private readonly Lock _lock = new();

    // The members that the file may list.
    private readonly HashSet<ushort> _listed = [];
    private string _text = "";
    private long _connections;

    /// <summary>Reads the file at the start.</summary>
    /// <param name="isCurrent">False for a new or restored directory, whose file is discarded.</param>
    public Dictionary<ushort, Stamp> Load(bool isCurrent)
    {
        Dictionary<ushort, Stamp> contacts = [];
        Attempt(() =>
        {
            if (!isCurrent)
            {
                Delete();
            }

            _text = File.Exists(_path) ? File.ReadAllText(_path) : "";
            foreach (string line in _text.Split('\n')[..^1])
            {
                if (line.Split(' ') is [string first, string second] &&
                    ushort.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out ushort node) &&
                    ulong.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out ulong stamp))
                {
                    contacts[node] = new Stamp(stamp);
                    _listed.Add(node);
                }
            }
        });
        return contacts;
    }

    /// <summary>Is called before anything is sent on a new connection.</summary>
    public void NoteConnection(ushort node)
    {
        lock (_lock)
        {
            _connections++;
            if (_listed.Contains(node))
            {
                Attempt(Delete);
            }
        }
    }

    /// <summary>Writes the contacts if they have changed.</summary>
    /// <param name="contacts">The absent members.</param>
    /// <param name="connections">How many connections they take into account.</param>
    public void Save(IReadOnlyDictionary<ushort, Stamp> contacts, long connections)
    {
        string text = string.Concat(contacts.OrderBy(static contact => contact.Key).Select(
            static contact => string.Create(CultureInfo.InvariantCulture, $"{contact.Key} {contact.Value.Value}\n")));
        lock (_lock)
        {
            if (connections == _connections && text != _text)
            {
                _listed.UnionWith(contacts.Keys);
                Attempt(() =>
                {
                    MemoryFile.Replace(_path, text);
                    _text = text;
                    _listed.IntersectWith(contacts.Keys);
                });
            }
        }
    }

    private void Delete()
    {
        if (File.Exists(_path))
        {
            File.Delete(_path);
            DiskSync.SyncDirectory(directory);
        }

        _text = "";
        _listed.Clear();
    }

    private void Attempt(Action access)
    {
        try
        {
            access();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            complaints.Tell("The list of absent members cannot be read or saved", e.Message);
        }
    }
}
