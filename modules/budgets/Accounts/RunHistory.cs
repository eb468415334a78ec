using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Accounts;

/// <summary>
/// The runs of this data directory that have held accounts, and where the journal of each ended. It is kept outside the keyspace, so
/// that neither peers nor a backup can bring it back.
/// <code>format u8 = 1 | journal identity 16 | { run u64 | end i64, or -1 | cluster ID, with its length }</code>
/// </summary>
/// <param name="run">The ID of this run.</param>
/// <param name="journal">The node's journal.</param>
/// <param name="clusterId">Reads the cluster ID, which is empty on a standalone node.</param>
/// <param name="store">Replaces the file, durably.</param>
internal sealed class RunHistory(ulong run, INodeJournal journal, Func<string> clusterId, Action<byte[]> store)
{
    public const string FileName = DataLayout.BudgetRuns;
    public const byte Format = 1;

    private const long Running = -1;

    private readonly Lock _lock = new();
    private List<Entry> _entries = [];
    private volatile bool _isRegistered;

    public ulong Run => run;

    /// <summary>Reads the file, and notes where the last run ended. The journal must be synced up to there.</summary>
    /// <returns>False if it is damaged or describes other data, and is discarded.</returns>
    public bool Load(byte[] file)
    {
        List<Entry>? entries = Parse(file);
        bool isValid = entries?.TrueForAll(entry => entry.End <= journal.RecoveredEnd) == true;
        _entries = isValid ? entries! : [];
        if (!isValid || _entries.Exists(static entry => entry.End == Running))
        {
            Save(_entries.ConvertAll(entry => entry.End == Running ? entry with { End = journal.RecoveredEnd } : entry));
        }

        return isValid;
    }

    /// <summary>Adds this run, before any ledger names it. Only the first call writes.</summary>
    public void Register()
    {
        if (_isRegistered)
        {
            return;
        }

        var entry = new Entry(run, Running, clusterId());
        lock (_lock)
        {
            try
            {
                if (!_isRegistered)
                {
                    Save([.. _entries.TakeLast(Limits.BudgetRunsKept), entry]);
                    _isRegistered = true;
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new BudgetException($"ERR cannot write the file {FileName}: {e.Message}");
            }
        }
    }

    /// <summary>Whether this node has all that a ledger's holder has synced.</summary>
    public bool Covers(Ledger ledger) => ledger.Holder.Run == run ||
        (_entries.Find(entry => entry.Run == ledger.Holder.Run) is { } entry && ledger.SyncedPosition <= entry.End &&
            (entry.Cluster.Length == 0 || entry.Cluster == clusterId()));

    private List<Entry>? Parse(byte[] file)
    {
        try
        {
            var reader = new RecordReader(file);
            if (reader.ReadByte() != Format || new Guid(reader.ReadBytes(16)) != journal.Identity)
            {
                return null;
            }

            List<Entry> entries = [];
            while (reader.Remaining > 0)
            {
                entries.Add(new Entry(reader.ReadUInt64(), reader.ReadInt64(), Encoding.UTF8.GetString(reader.ReadSized())));
            }

            return entries;
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    private void Save(List<Entry> entries)
    {
        var writer = new RecordWriter();
        writer.WriteByte(Format);
        writer.WriteBytes(journal.Identity.ToByteArray());
        foreach (Entry entry in entries)
        {
            writer.WriteUInt64(entry.Run);
            writer.WriteInt64(entry.End);
            writer.WriteSized(Encoding.UTF8.GetBytes(entry.Cluster));
        }

        store(writer.ToArray());
        _entries = entries;
    }

    private sealed record Entry(ulong Run, long End, string Cluster);
}
