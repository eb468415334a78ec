using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

internal enum RequestKind : byte
{
    Search = 1,
    Aggregate = 2,
    HybridText = 3,
    HybridVector = 4,
    Statistics = 5,
    TagValues = 6,
    SpellCheck = 7,

    /// <summary>Followed by <c>stream i64 | page u32</c>, as are the next two.</summary>
    NextPage = 16,
    KeepAlive = 17,
    Close = 18,
}

/// <summary>What a coordinator asks each node. The node parses the command again, so a plan needs no format of its own.</summary>
/// <param name="Kind">The command.</param>
/// <param name="IndexId">The index that the coordinator means.</param>
/// <param name="DefinitionBytes">The length of its definition there, which grows with FT.ALTER.</param>
/// <param name="Arguments">Those of the command, beginning with the index's own name.</param>
/// <param name="Access">The keys that the client may read.</param>
internal sealed record ShardRequest(RequestKind Kind, long IndexId, int DefinitionBytes, string[] Arguments, KeyAccess Access)
{
    /// <summary>Names the format of these messages.</summary>
    public const string Handler = "search";

    public bool IsProfiled { get; init; }

    public static ShardRequest Of(RequestKind kind, IndexDefinition index, string[] arguments, KeyAccess access) =>
        new(kind, index.Id, index.Encoded.Length, [index.Name, .. arguments.Skip(1)], access);

    public static ShardRequest Read(ReadOnlySpan<byte> message)
    {
        var reader = new RecordReader(message);
        (var kind, bool isProfiled) = ((RequestKind)reader.ReadByte(), reader.ReadByte() != 0);
        return new(kind, reader.ReadInt64(), (int)reader.ReadUInt32(), reader.ReadTexts(), reader.Remaining > 0 ? new KeyAccess(reader.ReadTexts()) : KeyAccess.All)
        {
            IsProfiled = isProfiled,
        };
    }

    public static byte[] ForStream(RequestKind kind, long stream, uint page)
    {
        var writer = new RecordWriter(capacity: 16);
        writer.WriteByte((byte)kind);
        writer.WriteInt64(stream);
        writer.WriteUInt32(page);
        return writer.ToArray();
    }

    public byte[] Encode()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)Kind);
        writer.WriteByte(IsProfiled ? (byte)1 : (byte)0);
        writer.WriteInt64(IndexId);
        writer.WriteUInt32((uint)DefinitionBytes);
        writer.WriteTexts(Arguments);
        if (Access.Patterns is { } patterns)
        {
            writer.WriteTexts(patterns);
        }

        return writer.ToArray();
    }
}

/// <summary>What a node says about its result besides the rows.</summary>
/// <param name="Matches">The documents of its share that match.</param>
/// <param name="ScoreMax">Their highest score.</param>
/// <param name="StepsDone">The steps of the plan that it has run.</param>
/// <param name="Total">See <see cref="QueryBudget.Total"/>.</param>
/// <param name="Profile">For FT.PROFILE: milliseconds, and the matchers.</param>
internal sealed record ShardSummary(long Matches = 0, double ScoreMax = 0, int StepsDone = 0, long? Total = null, Value Profile = default);

/// <summary>A part of a node's result.</summary>
/// <param name="Node">The node.</param>
/// <param name="Stream">What to ask it for the next page; 0 after the last.</param>
/// <param name="Summary">As it is by now.</param>
/// <param name="EndsInRow">Whether its last row goes on in the next page.</param>
/// <param name="Rows">Encoded one after the other.</param>
internal sealed record ShardPage(ushort Node, long Stream, ShardSummary Summary, bool EndsInRow, ReadOnlyMemory<byte> Rows)
{
    public static ShardPage Read(byte[] message)
    {
        var reader = new RecordReader(message);
        return new(
            reader.ReadUInt16(), reader.ReadInt64(),
            new ShardSummary(reader.ReadInt64(), reader.ReadDouble(), reader.ReadUInt16(), reader.ReadInt64() is >= 0 and long total ? total : null, Value.Read(ref reader)),
            reader.ReadByte() != 0, message.AsMemory(reader.Position));
    }

    public byte[] Encode()
    {
        var writer = new RecordWriter(capacity: 64);
        writer.WriteUInt16(Node);
        writer.WriteInt64(Stream);
        writer.WriteInt64(Summary.Matches);
        writer.WriteDouble(Summary.ScoreMax);
        writer.WriteUInt16((ushort)Summary.StepsDone);
        writer.WriteInt64(Summary.Total ?? -1);
        Summary.Profile.Write(writer);
        writer.WriteByte(EndsInRow ? (byte)1 : (byte)0);
        return [.. writer.Written, .. Rows.Span];
    }
}
