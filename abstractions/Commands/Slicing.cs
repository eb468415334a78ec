using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Commands;

/// <summary>When the engine may run a command in slices although its handler has not called <see cref="KeyspaceCall.TryRunInSlices"/>.
/// The rules of that method apply to the sliced run, with the exceptions given here.</summary>
public enum Slicing
{
    /// <summary>Never.</summary>
    None,

    /// <summary>When it deletes or replaces a key that <see cref="KeyspaceCall.IsCostlyToDiscard"/>.</summary>
    Replacement,

    /// <summary>When the old values of the elements that it names exceed the working memory. It only puts and removes elements and sets their
    /// deadlines. Those writes return their results, and lookups and counts see them. Scans skip removed elements; ranks ignore all writes.
    /// That also holds if its handler asks for the slices.</summary>
    Elements,

    /// <summary>When it removes a long range of its only key, and no range tombstone can be written. Its reads are atomic, and
    /// <see cref="Key.Exists"/> sees the removed ranges.</summary>
    Ranges,

    /// <summary>As <see cref="Replacement"/>, for a command that deletes its key and then writes content from its request. After the delete, reads
    /// see only that content, which is kept in memory.</summary>
    Content,
}
