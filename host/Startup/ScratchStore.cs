using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Startup;

/// <summary>A <see cref="ScratchKeyspace"/> with the plugins that a node would load.</summary>
internal sealed class ScratchStore : IScratchStore
{
    private readonly NodeBlueprint _blueprint;
    private readonly ScratchKeyspace _keyspace;

    public ScratchStore(string directory, PartitionSet partitions, IReadOnlyDictionary<string, string> environment, TimeProvider time)
    {
        List<string> errors = [];
        NodeSettings settings = SettingsReader.Read(CommandLine.FileFrom(environment), environment, errors);
        _blueprint = NodeBlueprint.Draw(settings, NullLoggerFactory.Instance, time, errors);
        try
        {
            IStore store = errors.Count == 0
                ? _blueprint.OpenStore(Directory.CreateDirectory(Path.Combine(directory, "store")).FullName)
                : throw new InvalidDataException(errors[0]);
            _keyspace = new ScratchKeyspace(store, Path.Combine(directory, "journal"), partitions);
        }
        catch
        {
            _blueprint.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }
    }

    public void AddRow(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => _keyspace.AddRow(key, value);

    public void AddEntry(ReadOnlySpan<byte> entry, Stamp cut) => _keyspace.AddEntry(entry, cut);

    public void ReadKeys(Action<int, Key> receive, int databases, IReadOnlyDictionary<byte[], byte[]> swaps)
    {
        try
        {
            _keyspace.ReadKeys(receive, new SwapLog(swaps, databases).Spaces, _blueprint.Registry.Types, _blueprint.Settings.MemoryMax, _blueprint.Time);
        }
        catch (Exception e) when (e is JournalException or RecordFormatException)
        {
            throw new InvalidDataException($"the backup needs a newer version or other modules: {e.GetBaseException().Message}", e);
        }
    }

    public void Dispose()
    {
        _keyspace.Dispose();
        _blueprint.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }
}
