namespace Marekvs.Storage.Engine;

/// <summary>The keys that await <see cref="HiddenSweeper"/>. They are added and removed under their shard's lock.
/// </summary>
internal sealed class HiddenSweeps(JobWorker worker)
{
    private static readonly byte[] Stalled =
        [.. "TRYAGAIN hiding the expired elements of this key has failed and will be retried; see the log"u8];

    private readonly Lock _lock = new();
    private readonly Dictionary<KeyEntry, Request> _requests = [];
    private int _count;

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>Asks for the sweep that a key needs.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="endsLife">Whether a call wants to write to it, and it has expired.</param>
    public ICallObstacle Add(KeyEntry entry, bool endsLife = false)
    {
        Request? request;
        entry.Keep();
        lock (_lock)
        {
            if (!_requests.TryGetValue(entry, out request))
            {
                _requests.Add(entry, request = new Request(entry, worker));
            }

            (request.EndsLife, _count) = (request.EndsLife || endsLife, _requests.Count);
        }

        worker.Wake();
        return request;
    }

    public bool Has(KeyEntry entry)
    {
        lock (_lock)
        {
            return _requests.ContainsKey(entry);
        }
    }

    public Request[] All()
    {
        lock (_lock)
        {
            return [.. _requests.Values];
        }
    }

    public void Complete(Request request)
    {
        lock (_lock)
        {
            _requests.Remove(request.Entry);
            _count = _requests.Count;
        }

        request.Ended.TrySetResult();
    }

    internal sealed class Request(KeyEntry entry, JobWorker worker) : ICallObstacle
    {
        public KeyEntry Entry => entry;

        public bool EndsLife { get; set; }

        public TaskCompletionSource Ended { get; } = new();

        public byte[]? Refusal => worker.HasFailed ? Stalled : null;

        public void Park(IKeyWaiter call) => call.ParkUntil(Task.WhenAny(Ended.Task, worker.RunAsync()));
    }
}
