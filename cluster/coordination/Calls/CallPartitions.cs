namespace Marekvs.Cluster.Coordination;

/// <summary>The partitions of some keys of a call. Keys of one partition need no allocation.</summary>
internal struct CallPartitions
{
    private ushort? _first;
    private List<ushort>? _others;

    /// <summary>Whether the call may also use keys that it does not name.</summary>
    public bool HasUnknown { get; set; }

    /// <summary>Whether the call pops from the first non-empty key, so that each key can be tried at its own coordinator.</summary>
    public bool IsDivisible { get; set; }

    /// <summary>The partition of the first key with a global prefix.</summary>
    public ushort? OfGlobalKey { get; set; }

    /// <summary>The home region of that key; null if its prefix names none.</summary>
    public string? Home { get; set; }

    /// <summary>Whether another global key has a different home.</summary>
    public bool HasSeveralHomes { get; set; }

    /// <summary>The global prefixes against which the keys were matched; null if there are no keys.</summary>
    public GlobalPrefixes? Prefixes { get; set; }

    /// <summary>The number of known partitions; all but the first may be repeated.</summary>
    public readonly int Count => _first is null ? 0 : 1 + (_others?.Count ?? 0);

    public readonly bool IsEmpty => _first is null && !HasUnknown;

    public readonly bool IsSeveral => _others is not null || HasUnknown;

    /// <summary>Whether no partition coordinator can serialize the call alone.</summary>
    public readonly bool SpansCoordinators => IsSeveral && !IsDivisible;

    public readonly ushort this[int index] => index == 0 ? _first.GetValueOrDefault() : _others![index - 1];

    public static CallPartitions Of(ushort partition) => new() { _first = partition };

    public readonly bool Contains(ushort partition) => _first == partition || _others?.Contains(partition) == true;

    public void Add(in CallPartitions other)
    {
        HasUnknown |= other.HasUnknown;
        for (int i = 0; i < other.Count; i++)
        {
            Add(other[i]);
        }
    }

    public void Add(ushort partition)
    {
        if ((_first ??= partition) != partition)
        {
            (_others ??= []).Add(partition);
        }
    }
}
