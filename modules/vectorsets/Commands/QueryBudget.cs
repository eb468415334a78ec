using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>Ends a search that exceeds its time, and moves one off a socket thread before it would hold up other clients.</summary>
internal sealed class QueryBudget(KeyspaceCall call, TimeProvider time)
{
    /// <summary>About two milliseconds of work.</summary>
    private const int ShortSteps = 128;

    private readonly long _start = time.GetTimestamp();
    private int _steps;

    public bool MayBlock => call.MayBlock;

    /// <summary>Counts some tens of microseconds of work.</summary>
    public void Step()
    {
        if (++_steps > ShortSteps)
        {
            RequireBlocking();
        }

        CheckTime();
    }

    public void CheckTime()
    {
        if (time.GetElapsedTime(_start).TotalSeconds > Limits.VectorSearchSecondsMax)
        {
            throw new VectorCommandException($"ERR the search took more than {Limits.VectorSearchSecondsMax} seconds");
        }
    }

    /// <summary>Returns only on a thread that may wait. The error is never sent, because the call runs again.</summary>
    public void RequireBlocking()
    {
        if (!MayBlock)
        {
            call.RunElsewhere();
            throw new VectorCommandException("ERR the search needs another thread");
        }
    }
}
