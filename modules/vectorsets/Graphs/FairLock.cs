namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>A ticket lock. The indexer takes it again at once after each insertion, and would starve searches on an ordinary lock.</summary>
internal sealed class FairLock
{
    private readonly object _gate = new();
    private long _issued;
    private long _served;

    public bool TryEnter(bool mayWait)
    {
        lock (_gate)
        {
            if (!mayWait && _issued != _served)
            {
                return false;
            }

            for (long ticket = _issued++; ticket != _served;)
            {
                Monitor.Wait(_gate);
            }

            return true;
        }
    }

    public void Exit()
    {
        lock (_gate)
        {
            if (++_served != _issued)
            {
                Monitor.PulseAll(_gate);
            }
        }
    }
}
