using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>What a step of a call changed.</summary>
internal enum UndoKind : byte
{
    Value,
    Patch,
    Slot,
    Element,
    OverwrittenElement,
    Register,
    Emptied,

    /// <summary>Any number of changes of a collection that had no elements.</summary>
    Filled,

    /// <summary>The key has exchanged its collection with another.</summary>
    Swapped,

    /// <summary>The key has exchanged its page rows with another.</summary>
    SwappedPages,

    /// <summary>The collection has the provisional digest of a <see cref="Restamp"/>.</summary>
    Restamped,
}

/// <summary>What was there before a step of a call.</summary>
internal struct UndoStep
{
    public KeyEntry Entry;
    public UndoKind Kind;
    public ulong Change;
    public int SavedAt;
    public int SuffixLength;
    public bool WasKnown;
    public RecordState State;
    public CollectionContent? Content;
}

/// <summary>The steps of a call, oldest first. They lie in blocks: an array that grows would take three times the memory
/// at its worst, just where there is little left.</summary>
internal sealed class UndoSteps
{
    private const int BlockBits = 9;
    private const int BlockSteps = 1 << BlockBits;
    private const int BlocksKept = 4;

    /// <summary>About what the steps of a block cost, with the elements that they add.</summary>
    private const int BlockBytes = BlockSteps * 256;

    private readonly List<UndoStep[]> _blocks = [new UndoStep[BlockSteps]];

    /// <summary>How many there are.</summary>
    public int Count { get; private set; }

    /// <summary>Asked whether a call may go on that has changed much.</summary>
    public HeapRoom? Room { get; set; }

    public ref UndoStep this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _blocks[index >> BlockBits][index & (BlockSteps - 1)];
    }

    /// <summary>Sees to it that there is place for another step; nothing has changed when there is none.</summary>
    /// <exception cref="InsufficientMemoryException">The call has taken what there is.</exception>
    public void Prepare()
    {
        if (Count >> BlockBits == _blocks.Count)
        {
            Room?.Take(BlockBytes);
            _blocks.Add(new UndoStep[BlockSteps]);
        }
    }

    /// <summary>Adds a step, for which there is place.</summary>
    public ref UndoStep Add() => ref this[Count++];

    /// <summary>Forgets the newest steps.</summary>
    /// <param name="count">How many remain.</param>
    public void Truncate(int count)
    {
        while (Count > count)
        {
            this[--Count] = default;
        }

        while (_blocks.Count > BlocksKept && (_blocks.Count - 1) << BlockBits >= count)
        {
            _blocks.RemoveAt(_blocks.Count - 1);
        }
    }
}
