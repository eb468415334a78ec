namespace Marekvs.Modules.Streams;

/// <summary>
/// Where XREAD goes on in one stream. Among several nodes an entry is shown once nothing older can still come, which
/// is a moment later; what was there when the command came is waited for, so that it reads what it would on a single
/// node.</summary>
/// <param name="After">What comes behind this id is read.</param>
/// <param name="Here">The last id when the command came.</param>
internal sealed record ReadPlace(StreamId After, StreamId Here)
{
    /// <summary>Whether all is known that decides where to read from.</summary>
    internal bool IsFound { get; private init; } = true;

    /// <summary>Whether it is the last entry that is wanted.</summary>
    private bool WantsLast { get; init; }

    /// <summary>Tells which entries there were between <see cref="After"/> and <see cref="Here"/>.</summary>
    private UInt128 Known { get; init; }

    /// <summary>Finds the place, as far as that can be told yet.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="id">The id of the command; <c>$</c> is the last one there is, <c>+</c> the one before it.</param>
    /// <param name="limit">The last id that may be shown.</param>
    /// <returns>Null when it is no id.</returns>
    internal static ReadPlace? Find(StreamKey stream, ReadOnlySpan<byte> id, StreamId limit)
    {
        StreamId here = stream.LastId;
        bool isFound = here <= limit;
        if (id.SequenceEqual("+"u8))
        {
            return new ReadPlace(EntryWalk.NewestId(stream.Key, limit).Previous, here)
            {
                IsFound = isFound,
                WantsLast = true,
            };
        }

        if (id.SequenceEqual("$"u8))
        {
            return isFound ? new ReadPlace(here, here) : new ReadPlace(limit, here)
            {
                IsFound = false,
                Known = SumOf(stream, limit, here),
            };
        }

        return StreamId.TryParse(id, 0, out StreamId after) ? new ReadPlace(after, here) : null;
    }

    /// <summary>Whether something that was there when the command came cannot be shown yet.</summary>
    internal bool IsBehind(StreamId limit) => Here > limit && Here > After;

    /// <summary>The place once everything that was written until the command came is there; before, this one.</summary>
    internal ReadPlace Settle(StreamKey stream, StreamId limit)
    {
        if (IsFound || Here > limit)
        {
            return this;
        }

        // What has come in between since then is new, though others are behind it that are not.
        StreamId after = WantsLast ? EntryWalk.NewestId(stream.Key, limit).Previous
            : SumOf(stream, After, Here) == Known ? Here
            : After;
        return new ReadPlace(after, Here);
    }

    /// <summary>Lets <c>+</c> mean the last entry that may be returned now, instead of waiting for a newer one.</summary>
    internal ReadPlace SettleLast(StreamKey stream, StreamId limit) =>
        WantsLast && !IsFound ? new ReadPlace(EntryWalk.NewestId(stream.Key, limit).Previous, Here) : this;

    private static UInt128 SumOf(StreamKey stream, StreamId after, StreamId last)
    {
        UInt128 sum = 0;
        EntryWalk walk = EntryWalk.Forward(stream.Key, after.Next, last);
        while (walk.MoveNext())
        {
            sum = unchecked(sum + walk.Id.Value);
        }

        return sum;
    }
}
