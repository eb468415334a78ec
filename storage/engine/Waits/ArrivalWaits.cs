namespace Marekvs.Storage.Engine;

/// <summary>Calls that wait until what connected nodes wrote has arrived. They run again now and then, for that grows all
/// the time while nodes are connected.</summary>
internal sealed class ArrivalWaits
{
    private readonly Lock _lock = new();
    private List<CallTicket> _waiting = [];

    public void Add(CallTicket ticket)
    {
        lock (_lock)
        {
            _waiting.Add(ticket);
        }
    }

    /// <summary>Lets all run again; who still waits comes back.</summary>
    public void RunAgain()
    {
        List<CallTicket> waiting;
        lock (_lock)
        {
            if (_waiting.Count == 0)
            {
                return;
            }

            (waiting, _waiting) = (_waiting, []);
        }

        waiting.ForEach(static ticket => ticket.RunAgain());
    }
}
