using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>One scan after another.</summary>
internal sealed class ChainedScan(List<IStoreScan> scans) : IStoreScan
{
    private int _at;

    public ReadOnlySpan<byte> Key => scans[_at].Key;

    public ReadOnlySpan<byte> Value => scans[_at].Value;

    public bool MoveNext()
    {
        while (_at < scans.Count && !scans[_at].MoveNext())
        {
            _at++;
        }

        return _at < scans.Count;
    }

    public void Dispose() => scans.ForEach(static scan => scan.Dispose());
}
