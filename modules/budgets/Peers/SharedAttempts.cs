namespace Marekvs.Modules.Budgets.Peers;

/// <summary>Runs one attempt per key at a time, and lets the commands that were already waiting share its result.</summary>
internal sealed class SharedAttempts<T>
    where T : class
{
    private readonly Dictionary<BudgetKey, Turns> _keys = [];

    /// <param name="key">The key.</param>
    /// <param name="attempt">Asks other nodes.</param>
    /// <param name="applies">Whether the result of another command's attempt, which began after this call, also decides this one.</param>
    public async Task<T> RunAsync(BudgetKey key, Func<Task<T>> attempt, Predicate<T> applies)
    {
        Turns? turns;
        Task previous;
        long begun;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_keys)
        {
            _keys[key] = turns = _keys.GetValueOrDefault(key) ?? new Turns();
            (previous, turns.Last, begun) = (turns.Last, done.Task, turns.Begun);
        }

        try
        {
            await previous;
            if (turns.Begun > begun && turns.Result is { } shared && applies(shared))
            {
                return shared;
            }

            lock (_keys)
            {
                (turns.Begun, turns.Result) = (turns.Begun + 1, null);
            }

            return turns.Result = await attempt();
        }
        finally
        {
            lock (_keys)
            {
                if (turns.Last == done.Task)
                {
                    _keys.Remove(key);
                }
            }

            done.SetResult();
        }
    }

    private sealed class Turns
    {
        public Task Last { get; set; } = Task.CompletedTask;

        public long Begun { get; set; }

        public T? Result { get; set; }
    }
}
