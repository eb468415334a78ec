using System.IO.Hashing;

namespace Marekvs.Storage.Engine;

/// <summary>The <see cref="PendingClears"/> of one partition. A long list is indexed by key.</summary>
internal sealed class ClearList
{
    private const int ScannedMax = 16;
    private const int None = -1;

    private readonly List<PendingClear> _all = [];

    // The position of the last delete with each hash of a name, and for each indexed delete that of the one before it.
    private (Dictionary<ulong, int> Last, List<int> Previous)? _index;

    /// <summary>Those in memory.</summary>
    public IReadOnlyList<PendingClear> All => _all;

    /// <summary>The join of the deletes in <see cref="StoredClears"/>. They are forgotten together, when this could be.</summary>
    public PendingClear? Stored { get; set; }

    /// <summary>Tells the stored ones from those that were forgotten earlier; 0 without any.</summary>
    public long Generation { get; set; }

    /// <summary>Those in memory, and <see cref="Stored"/> for the others.</summary>
    public IEnumerable<PendingClear> WithStored => Stored is null ? _all : _all.Append(Stored);

    /// <summary>Adds a delete. It replaces its key's last one if it includes that, so that a hot key stays quick to filter.</summary>
    public void Add(PendingClear clear)
    {
        if (clear.IsOfWholeKey && FindFrom(LastCandidate(clear.Name), clear.Name) is not None and int at && _all[at].IsOfWholeKey && clear.Includes(_all[at]))
        {
            _all[at] = _all[at].Vector.AnchorsSince == default ? clear : clear.Join(_all[at]);
        }
        else
        {
            _all.Add(clear);
        }
    }

    public void RemoveAll(Predicate<PendingClear> match) => _index = _all.RemoveAll(match) > 0 ? null : _index;

    /// <returns>The deletes of one key that are in memory, in order; null if there are none.</returns>
    public List<PendingClear>? Find(ReadOnlySpan<byte> name)
    {
        List<PendingClear>? found = null;
        for (int at = FindFrom(LastCandidate(name), name); at != None; at = FindFrom(CandidateBefore(at), name))
        {
            (found ??= []).Add(_all[at]);
        }

        found?.Reverse();
        return found;
    }

    private int FindFrom(int at, ReadOnlySpan<byte> name)
    {
        while (at != None && !name.SequenceEqual(_all[at].Name))
        {
            at = CandidateBefore(at);
        }

        return at;
    }

    private int CandidateBefore(int at) => _index?.Previous[at] ?? at - 1;

    private int LastCandidate(ReadOnlySpan<byte> name)
    {
        if (_all.Count <= ScannedMax)
        {
            return _all.Count - 1;
        }

        (Dictionary<ulong, int> last, List<int> previous) = _index ??= ([], []);
        for (int at = previous.Count; at < _all.Count; at++)
        {
            ulong hash = XxHash3.HashToUInt64(_all[at].Name);
            previous.Add(last.GetValueOrDefault(hash, None));
            last[hash] = at;
        }

        return last.GetValueOrDefault(XxHash3.HashToUInt64(name), None);
    }
}
