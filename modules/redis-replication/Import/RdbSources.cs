using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>An RDB file that was found whole.</summary>
/// <param name="Name">Where it comes from, for people.</param>
/// <param name="File">Its bytes.</param>
/// <param name="Survey">What is in it.</param>
internal sealed record RdbSource(string Name, Stream File, RdbSurvey Survey);

/// <summary>Opens what the command line names: files, <c>-</c> for standard input, and running servers.</summary>
/// <param name="terminal">Is told of progress.</param>
/// <param name="urls">Reads the names of servers.</param>
internal sealed class RdbSources(Terminal terminal, ServerUrls urls) : IDisposable
{
    private readonly List<Stream> _open = [];

    /// <inheritdoc cref="RdbFileReader.ReadsModule"/>
    public ModuleSupport? ReadsModule { get; set; }

    /// <returns>One file, or that of each master of a Redis Cluster.</returns>
    /// <exception cref="IOException">It cannot be had.</exception>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public IReadOnlyList<RdbSource> Open(string name)
    {
        if (ServerUrls.IsUrl(name))
        {
            return Fetch(urls.Parse(name, ServerUrls.SourcePassword));
        }

        if (name == "-")
        {
            return [Survey("standard input", Spool(terminal.Input.CopyTo))];
        }

        FileStream file = Keep(File.OpenRead(name));
        return [Survey(name, file.CanSeek ? file : Spool(file.CopyTo))];
    }

    public void Dispose() => _open.ForEach(file => file.Dispose());

    private List<RdbSource> Fetch(ServerUrl url)
    {
        var search = new MasterSearch(url.Address);
        IReadOnlyList<Master> masters = search.Find(url.Access, CancellationToken.None);
        if (search.Doubt is { } doubt)
        {
            terminal.Complain(doubt);
        }

        List<RdbSource> sources =
            [.. masters.Select(master => Survey($"{master.Address}", Spool(file => Fetch(master, url.Access, file)), master.SlotFilter()))];
        return masters[0].Slots.Length == 0 || search.Find(url.Access, CancellationToken.None).SequenceEqual(masters)
            ? sources
            : throw new IOException("slots have moved while the masters were copied");
    }

    private void Fetch(Master master, ServerAccess access, Stream file)
    {
        using var link = new MasterLink(new ServerConnection(master.Address, access, CancellationToken.None), terminal.Time);
        link.Begin(known: null, port: null);
        long began = terminal.Time.GetTimestamp();
        link.Receiving = () => terminal.Show(new TransferProgress(link.ReceivedBytes, link.FileBytes, 0, terminal.Time.GetElapsedTime(began)));
        link.ReceiveFile(file);
    }

    private FileStream Spool(Action<Stream> fill)
    {
        FileStream file;
        try
        {
            file = Keep(SpoolFile.Create(Path.GetTempPath()));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"cannot create a temporary file: {e.Message} Set TMPDIR to a writable directory.", e);
        }

        fill(file);
        return file;
    }

    private FileStream Keep(FileStream file)
    {
        _open.Add(file);
        return file;
    }

    private RdbSource Survey(string name, Stream file, Predicate<int>? ownsSlot = null)
    {
        try
        {
            long now = terminal.Time.GetUtcNow().ToUnixTimeMilliseconds();
            return new RdbSource(name, file, new RdbSurvey(file, now, CancellationToken.None, ownsSlot, ReadsModule));
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"{name}: {e.Message}", e);
        }
    }
}
