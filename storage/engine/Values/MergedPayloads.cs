using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>What a record holds whose kind has a merge function.</summary>
/// <remarks>A write carries all that it was written over. So where two nodes compare, a side of which no write is left has nothing
/// to add: it is part of the other, or was deleted.</remarks>
internal static class MergedPayloads
{
    public static byte[] Of(RecordKind kind, ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var joined = new RecordWriter(left.Length + right.Length);
        kind.Merge!(left, right, joined);
        return joined.ToArray();
    }

    /// <summary>The payload of a write over a record; valid until the scratch buffer, if one is given, is used again.</summary>
    public static ReadOnlySpan<byte> Over(RecordKind kind, scoped in RecordState old, ReadOnlySpan<byte> payload, RecordWriter? scratch = null)
    {
        if (kind.Merge is null || old.Payload is null)
        {
            return payload;
        }

        scratch ??= new RecordWriter(old.Length + payload.Length);
        scratch.Clear();
        kind.Merge(old.Visible, payload, scratch);
        return scratch.Written;
    }

    /// <summary>A record with an amendment joined into what is visible of it; the old one stays as it is.</summary>
    public static RecordState Amend(RecordKind kind, in RecordState old, ReadOnlySpan<byte> amendment) =>
        (old with { Cell = old.Cell?.Clone() }).Amended(Of(kind, old.Visible, amendment));

    /// <summary>Whether a write of one side of a join is still there after it.</summary>
    public static bool IsLeft(Cell side, Cell joined) =>
        side.Dots.Any(dot => dot.IsLive && joined.Dots.Any(left => left.IsLive && left.Dot == dot.Dot));
}
