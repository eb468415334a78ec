using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Tells keys, or elements of one key, that the store surely does not have from those it may have, so that a write of
/// a new one needs no disk.
/// A blocked Bloom filter (Putze, Sanders, Singler, "Cache-, Hash- and Space-Efficient Bloom Filters", 2007): seven bits
/// of one 64-byte block each. It grows by stages of four times the size; a key is looked up in all. Keys are never taken
/// out: one that was deleted costs a look into the store, until the filter is worn and learnt anew. At <see cref="BytesMax"/> it
/// stops growing, and false positives become more frequent instead.
/// </summary>
/// <remarks>A write of something new must know that there is nothing old. Each stage errs for one in a thousand, and then
/// a whole pipeline waits for the disk. The filter is learnt in the background after a start, and is right from the first checkpoint on.
/// </remarks>
/// <param name="roomAtFirst">How many keys the first stage is for.</param>
internal sealed class StoredKeyFilter(long roomAtFirst = StoredKeyFilter.UsualRoom)
{
    private const int UsualRoom = 16 * 1024;
    private const long UsualBytesMax = 4 * 1024 * 1024;
    private const int BitsPerKey = 16;
    private const int BitsSet = 7;
    private const int WordsPerBlock = 8;

    /// <summary>Keys that may be gone and still be in it, whatever there is.</summary>
    private const int GoneAtLeast = 128 * 1024;

    // From the newest, which has the most keys.
    private ulong[][] _stages = [];
    private long _stageRoom = roomAtFirst;
    private long _room;
    private long _added;

    /// <summary>Whether every key of the store was added; until then nothing is surely absent.</summary>
    public bool IsComplete { get; set; }

    /// <summary>Bytes the stages take.</summary>
    public long Bytes { get; private set; }

    /// <summary>The limit for <see cref="Bytes"/>; the first stage is always allocated.</summary>
    public long BytesMax { get; set; } = UsualBytesMax;

    /// <summary>The keys that further stages can hold.</summary>
    private long RoomLeft => (BytesMax - Bytes) / (BitsPerKey / 8);

    /// <summary>One that has a single stage for the keys there are, and small ones for those that follow.</summary>
    public static StoredKeyFilter For(long keys, long bytesMax = long.MaxValue)
    {
        var filter = new StoredKeyFilter(Math.Max(UsualRoom, keys / 4)) { BytesMax = bytesMax };
        if (keys > UsualRoom)
        {
            filter.AddStage(keys);
        }

        return filter;
    }

    public void Add(ulong hash)
    {
        if (_room <= 0 && (_stages.Length == 0 || RoomLeft >= UsualRoom))
        {
            AddStage(_stageRoom);
            _stageRoom *= 4;
        }

        _room--;
        _added++;
        ulong[] words = _stages[0];
        (int block, ulong bits) = Place(hash, words);
        for (int i = 0; i < BitsSet; i++)
        {
            words[block + Word(bits, i)] |= 1UL << Bit(bits, i);
        }
    }

    /// <summary>Adds a key that may have been added before, without wearing the filter out.</summary>
    public void AddOnce(ulong hash)
    {
        if (!Matches(hash))
        {
            Add(hash);
        }
    }

    public bool MayContain(ulong hash) => !IsComplete || Matches(hash);

    /// <summary>Prefetches what <see cref="MayContain"/> reads. Safe without the lock.</summary>
    public void Fetch(ulong hash, ref Prefetches lines)
    {
        foreach (ulong[] words in _stages)
        {
            int block = Place(hash, words).Block;
            lines.AddElement(words, block);
            lines.AddElement(words, block + WordsPerBlock - 1);
        }
    }

    private bool Matches(ulong hash)
    {
        foreach (ulong[] words in _stages)
        {
            (int block, ulong bits) = Place(hash, words);
            int found = 0;
            while (found < BitsSet && (words[block + Word(bits, found)] >> Bit(bits, found) & 1) == 1)
            {
                found++;
            }

            if (found == BitsSet)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether most of its keys are gone.</summary>
    /// <param name="keys">How many there are.</param>
    public bool IsWorn(long keys) => IsComplete && _added > (2 * keys) + GoneAtLeast;

    private void AddStage(long room)
    {
        // The last stage takes all later keys, so it must not be a small remainder.
        room = room > UsualRoom && RoomLeft < 3 * room ? Math.Max(UsualRoom, RoomLeft) : room;
        HeapRoom.OfProcess.Pace(room * BitsPerKey / 8);
        var stage = new ulong[room * BitsPerKey / 64 / WordsPerBlock * WordsPerBlock];
        _stages = [stage, .. _stages];
        (_room, Bytes) = (room, Bytes + ((long)stage.Length * sizeof(ulong)));
    }

    /// <summary>The block from the low half of the hash, the bits from a remix of all of it. The store lists keys in the order of their
    /// hashes: by the high half, those of one stage would crowd into a part of it.</summary>
    private static (int Block, ulong Bits) Place(ulong hash, ulong[] words)
    {
        uint blocks = (uint)(words.Length / WordsPerBlock);
        int block = (int)(((hash & uint.MaxValue) * blocks) >> 32) * WordsPerBlock;
        return (block, hash * 0x9E3779B97F4A7C15);
    }

    private static int Word(ulong bits, int i) => (int)(bits >> (i * 9)) & (WordsPerBlock - 1);

    private static int Bit(ulong bits, int i) => (int)(bits >> ((i * 9) + 3)) & 63;
}
