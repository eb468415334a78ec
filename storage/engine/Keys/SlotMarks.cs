namespace Marekvs.Storage.Engine;

/// <summary>The state of a key in the index. It stays with the slot when the key is packed or unpacked.</summary>
[Flags]
internal enum SlotMarks : byte
{
    None = 0,

    /// <summary>The slot refers to a <see cref="KeyEntry"/>, not to a block.</summary>
    Entry = 1,

    /// <summary>Changed since a checkpoint last took the key.</summary>
    Dirty = 2,

    /// <summary>A checkpoint took the key as a block, and the store has not confirmed that batch.</summary>
    Flushing = 4,

    /// <summary><see cref="KeyEntry.IsUnwritten"/> of a block.</summary>
    Unwritten = 8,

    /// <summary>Either mark means that the store may be out of date.</summary>
    Unsaved = Dirty | Flushing,
}
