using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Adds up many small allocations, and checks the heap whenever they amount to a large one.</summary>
/// <param name="room">The heap; null for work that cannot be refused.</param>
internal struct HeapMeter(HeapRoom? room)
{
    private long _unchecked;

    /// <summary>Counts an allocation. The first one always passes, whatever its size.</summary>
    /// <exception cref="InsufficientMemoryException">The heap has no room for more.</exception>
    public void Add(long bytes)
    {
        if (_unchecked >= HeapRoom.AskFrom)
        {
            room?.Take(HeapRoom.AskFrom);
            _unchecked = 0;
        }

        _unchecked += bytes;
    }
}
