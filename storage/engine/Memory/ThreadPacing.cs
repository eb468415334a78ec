using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Paces work whose garbage is hard to estimate, such as decoding and joining records.</summary>
internal static class ThreadPacing
{
    [ThreadStatic]
    private static long _reported;

    /// <summary>Runs the <see cref="HeapRoom.Pacer"/> if this thread has allocated enough since it last did so here.</summary>
    public static void PaceThread(this HeapRoom room, long comingBytes = 0)
    {
        if (room.Pacer is not null && GC.GetAllocatedBytesForCurrentThread() is var allocated && allocated - _reported >= HeapRoom.AskFrom)
        {
            _reported = allocated;
            room.Pace(Math.Max(comingBytes, HeapRoom.AskFrom));
        }
    }
}
