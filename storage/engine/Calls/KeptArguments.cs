using Marekvs.Abstractions.Commands;

namespace Marekvs.Storage.Engine;

/// <summary>A copy of a command's arguments, which outlives what they were received in.</summary>
public sealed class KeptArguments
{
    private readonly byte[] _bytes;
    private readonly ArgumentRange[] _ranges;

    /// <summary>Copies arguments.</summary>
    /// <param name="args">The command.</param>
    public KeptArguments(CommandArgs args)
    {
        _ranges = new ArgumentRange[args.Count];
        for (int i = 0; i < args.Count; i++)
        {
            _ranges[i] = new ArgumentRange(Length, args[i].Length);
            Length += args[i].Length;
        }

        _bytes = new byte[Length];
        for (int i = 0; i < args.Count; i++)
        {
            args[i].CopyTo(_bytes.AsSpan(_ranges[i].Offset));
        }
    }

    /// <summary>Bytes of all of them.</summary>
    public int Length { get; }

    /// <summary>The arguments.</summary>
    public CommandArgs Value => new(_bytes, _ranges);
}
