using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>A key of a build has expired, was flushed, or was replaced by a peer. The handler starts over.</summary>
internal sealed class KeyChangedException : Exception;

/// <summary>A key of a <see cref="BuildCall"/>, as it was when the handler opened it.</summary>
internal sealed class BuildKey(byte[] name) : KeyHandle
{
    /// <summary>The stored name.</summary>
    public byte[] Name => name;

    public KeyType? Type { get; private set; }

    public long Deadline { get; set; } = Cell.NoDeadline;

    public long AverageBytes { get; private set; }

    /// <summary>Its value, if that is read in parts.</summary>
    public LongValue? Value { get; private set; }

    /// <summary>Notes what the key holds; it is locked.</summary>
    public void Observe(Key live)
    {
        KeyEntry? entry = live.Exists ? EngineCall.Find(live) : null;
        (Type, Deadline, AverageBytes) = (live.Type, live.Deadline, entry?.Elements?.AverageBytes ?? 0);
        int length = entry is not { Value.HasCounter: false } ? 0
            : entry.Value.Edited is null ? entry.Value.Length
            : live.PagedLength(live.Type!.Kind);
        Value = length > Abstractions.Limits.ValuePartBytes ? new LongValue(entry!.Value.Dot, length) : null;
    }

    /// <summary>Whether the key still has the type and the long value that it had. Other writes of peers do not restart a
    /// build, because one that reads a busy key would never end.</summary>
    public bool Matches(Key live) => live.Type == Type && (Value is not { } value || EngineCall.Find(live)!.Value.Dot == value.Dot);

    /// <summary>Reads a part of its <see cref="Value"/>; it is locked. After a miss the step runs again.</summary>
    public static void ReadPart(Key live, RecordKind kind, int offset, Span<byte> part)
    {
        while (!part.IsEmpty && live.ReadPart(kind, offset, offset + part.Length) is { IsEmpty: false } page)
        {
            page.CopyTo(part);
            part = part[page.Length..];
            offset += page.Length;
        }
    }

    /// <param name="Dot">The write that made it.</param>
    /// <param name="Length">Its length.</param>
    internal readonly record struct LongValue(Dot Dot, int Length);
}
