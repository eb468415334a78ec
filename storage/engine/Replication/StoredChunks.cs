using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Passes over a partition in the store, and makes the chunks of small keys of their rows. One object serves one pass.
/// </summary>
internal sealed class StoredChunks(KeyspaceData data, IStore store)
{
    /// <summary>So much of a partition is read from the store at once. No scan stays open while a peer takes its time.</summary>
    private const int PageBytes = 256 * 1024;

    private readonly List<(byte[] Name, byte[]? Chunk)> _page = [];
    private readonly RecordWriter _chunk = new();

    // The bundle of the last key, while that is its only row.
    private readonly RecordWriter _bundle = new();

    /// <summary>The keys that the store has records of; with its chunk where a key is a value and nothing else, or a bundle and
    /// its register.</summary>
    public IEnumerable<(byte[] Name, byte[]? Chunk)> Read(ushort partition, Func<byte[], bool> isWanted)
    {
        for (byte[]? from = StorageKeys.RecordsOf(partition); from is not null && !data.Purge.IsPending; _page.Clear())
        {
            from = ReadPage(from, StorageKeys.RecordsOf(partition + 1), isWanted);
            foreach ((byte[] Name, byte[]? Chunk) key in _page)
            {
                yield return key;
            }
        }
    }

    /// <returns>Where to go on, which is never among the rows of a key: they may be others by then. Null at the end.</returns>
    private byte[]? ReadPage(byte[] from, byte[] to, Func<byte[], bool> isWanted)
    {
        byte[]? last = null;
        bool isListed = false;
        using IStoreScan scan = store.Scan(from, to);
        for (long bytes = 0; scan.MoveNext();)
        {
            ReadOnlySpan<byte> row = scan.Key;
            ReadOnlySpan<byte> value = scan.Value;
            ReadOnlySpan<byte> name = StorageKeys.NameIn(row, out ReadOnlySpan<byte> suffix);
            bool isNext = last is null || !name.SequenceEqual(last);
            if (!isNext && isListed)
            {
                bool isRegister = _bundle.Length > 0 && suffix is [StorageKeys.RegisterTag] && bytes < PageBytes;
                _page[^1] = (last!, isRegister ? OfBundle(name, _bundle.Written, register: value) : null);
            }

            _bundle.Clear();
            if (bytes >= PageBytes)
            {
                return isNext ? [.. row[..^suffix.Length]] : [.. row[..^suffix.Length], StorageKeys.BehindAllTags];
            }

            if (isNext && (isListed = isWanted(last = name.ToArray())))
            {
                _bundle.WriteBytes(suffix.IsEmpty ? value : default);
                _page.Add((last, suffix.IsEmpty ? OfBundle(name, value, register: default) : OfValue(name, suffix, value)));
            }

            bytes += row.Length + value.Length;
        }

        return null;
    }

    private byte[]? OfValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> record)
    {
        if (suffix is not [byte tag] || tag != data.Types.Single?.Kind.Tag)
        {
            return null;
        }

        _chunk.Clear();
        KeyChunk.WriteHead(_chunk, name, from: [], to: null, records: 1);
        KeyChunk.WriteRecord(_chunk, suffix, record);
        return _chunk.ToArray();
    }

    private byte[] OfBundle(ReadOnlySpan<byte> name, ReadOnlySpan<byte> bundle, ReadOnlySpan<byte> register)
    {
        int records = ElementBundle.Check(bundle) + (register.IsEmpty ? 0 : 1);
        for (int at = PackedElements.First; at < bundle.Length; at = PackedElements.Next(bundle, at))
        {
            records -= data.Types.IsDerived(PackedElements.SuffixAt(bundle, at)[0]) ? 1 : 0;
        }

        _chunk.Clear();
        KeyChunk.WriteHead(_chunk, name, from: [], to: null, records);
        for (int at = PackedElements.First; at < bundle.Length; at = PackedElements.Next(bundle, at))
        {
            ReadOnlySpan<byte> suffix = PackedElements.SuffixAt(bundle, at);
            if (suffix[0] > StorageKeys.RegisterTag)
            {
                WriteRegister(ref register);
            }

            if (!data.Types.IsDerived(suffix[0]))
            {
                int token = KeyChunk.BeginRecord(_chunk, suffix);
                PackedElements.WriteRecord(bundle, at, _chunk);
                KeyChunk.EndRecord(_chunk, token);
            }
        }

        WriteRegister(ref register);
        return _chunk.ToArray();
    }

    /// <summary>Writes a register, if there is one, and leaves none.</summary>
    private void WriteRegister(ref ReadOnlySpan<byte> register)
    {
        if (!register.IsEmpty)
        {
            KeyChunk.WriteRecord(_chunk, [StorageKeys.RegisterTag], register);
            register = default;
        }
    }
}
