namespace Marekvs.Abstractions.Cluster;

/// <summary>
/// The record kinds of this node's modules. A kind may be written once every node of the cluster knows it; from then on it is
/// in use for good, and a node that does not know it exchanges no data with this one.
/// </summary>
public interface IRecordKinds
{
    /// <summary>All of them, by their tags.</summary>
    IReadOnlyList<KnownRecordKind> Known { get; }

    /// <summary>Takes kinds into use, and remembers it on disk.</summary>
    /// <param name="tags">Their tags.</param>
    void Use(IReadOnlyList<byte> tags);

    /// <summary>Says why a kind is not in use yet.</summary>
    /// <param name="tag">Its tag.</param>
    /// <param name="reason">What a command answers that would write it: an error with its code.</param>
    void Hold(byte tag, string reason);
}

/// <summary>A record kind that a module of this node brought.</summary>
/// <param name="Tag">Its tag.</param>
/// <param name="Name">Its name.</param>
/// <param name="Hash">Tells kinds of one tag apart that differ in their type, name, order or merge.</param>
/// <param name="IsInUse">Whether it may be written.</param>
public readonly record struct KnownRecordKind(byte Tag, string Name, ushort Hash, bool IsInUse);
