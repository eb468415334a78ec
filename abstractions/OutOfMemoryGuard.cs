namespace Marekvs.Abstractions;

/// <summary>Keeps threads alive when the heap is exhausted in spite of <see cref="HeapRoom"/>. Any allocation can fail then,
/// including those of a logger, so nothing here allocates.</summary>
public static class OutOfMemoryGuard
{
    /// <summary>Whether an exception is a failed allocation, also as loggers and tasks wrap it.</summary>
    /// <param name="exception">The exception.</param>
    public static bool Matches(Exception? exception) =>
        exception is OutOfMemoryException || (exception is AggregateException && Matches(exception.InnerException));

    /// <summary>Runs the loop of a thread, and enters it again whenever it fails for lack of memory.</summary>
    /// <param name="loop">The loop; it must be safe to enter again.</param>
    public static void Run(Action loop)
    {
        ArgumentNullException.ThrowIfNull(loop);
        while (true)
        {
            try
            {
                loop();
                return;
            }
            catch (Exception e) when (Matches(e))
            {
                Thread.Yield();
            }
        }
    }
}
