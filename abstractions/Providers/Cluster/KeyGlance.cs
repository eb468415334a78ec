using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>What one command wants to know of a string that is held elsewhere. It is told once, and gets no lease.</summary>
/// <param name="key">The key; it need not exist.</param>
/// <param name="replaces">Whether the command replaces the value, and so needs to know only which writes made it.</param>
public sealed class KeyGlance(KeyName key, bool replaces)
{
    /// <summary>The key.</summary>
    public KeyName Key => key;

    /// <summary>Whether the bytes of the value may be left out.</summary>
    public bool Replaces => replaces;

    /// <summary>The record as an owner has it, empty for none; null when the key has to be copied instead.</summary>
    public ReadOnlyMemory<byte>? Record { get; set; }

    /// <summary>Up to where that owner had applied this node's writes in the partition.</summary>
    public Dot Applied { get; set; }

    /// <summary>The end of the write permit that came with the answer; see <see cref="IKeyLeases.MayWrite"/>.</summary>
    public Stamp WritableThrough { get; set; } = Stamp.Latest;
}
