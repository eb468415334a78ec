using static Marekvs.Simulation.Tests.Budgets.BudgetCluster;

namespace Marekvs.Simulation.Tests.Budgets;

/// <summary>Clients on all nodes use a stock and a rate limit, while links, power, clocks and disks fail. The oracle knows only their replies.
/// After healing, and the operator's work on shares in doubt, one node must be able to reserve all that is left.</summary>
internal sealed class BudgetRun : IDisposable
{
    private const long Capacity = 600;
    private const long Rate = 12;
    private const long WindowMilliseconds = 3000;
    private const long LongTtl = 600_000;
    private const int CommandsMax = 8;

    private readonly Random _random;
    private readonly BudgetFault _fault;
    private readonly BudgetCluster _budgets;
    private readonly SimulatedCluster _cluster;
    private readonly Chaos _chaos;
    private readonly bool _losesDisks;
    private readonly List<Pending> _pending = [];
    private readonly Dictionary<string, Held> _tokens = [];
    private readonly List<string> _requests = [];
    private readonly List<(long Window, long Amount)> _rated = [];
    private readonly HashSet<SimulatedNode> _lostDisks = [];
    private SimulatedNode? _doomed;
    private long _latestWindow;
    private long _topUpsSent;
    private long _topUpsConfirmed;
    private long _spent;
    private long _spentAtMost;
    private string? _violation;

    public BudgetRun(int seed, BudgetFault fault = BudgetFault.None)
    {
        (_random, _fault, _losesDisks) = (new Random(seed), fault, seed % 2 == 0 || fault == BudgetFault.KeptRunHistory);
        var options = new SimulationOptions { Nodes = seed % 5 == 0 ? 4 : 3, IsCold = seed % 3 == 0, CheckpointMilliseconds = seed % 3 == 0 ? 400 : 2000 };
        _budgets = new BudgetCluster(options, _random, fault) { SyncChance = 40 };
        _cluster = _budgets.Cluster;
        _chaos = new Chaos(_cluster, _random, losesDisks: false);
    }

    public IReadOnlyList<string> History => _cluster.History;

    /// <returns>The first violation, or null.</returns>
    public string? Run()
    {
        if (_random.Next(2) == 0)
        {
            _budgets.Isolate(Any());
            _budgets.Run(800);
        }

        for (int step = 0; step < 600 && _violation is null; step++)
        {
            // Calm stretches let the nodes agree, so that the next faults meet shares in use.
            switch (step % 200)
            {
                case 40:
                    _cluster.Heal();
                    break;
                case 110:
                    Doom(Any());
                    break;
                case 140:
                    Fail(_doomed!);
                    _doomed = null;
                    break;
                case > 140:
                    _chaos.Disturb();
                    Disturb();
                    break;
            }

            Act();
            Step();
        }

        return _violation ?? ReserveTheRest() ?? Settle();
    }

    public void Dispose() => _budgets.Dispose();

    private SimulatedNode Any() => _cluster.Nodes[_random.Next(_cluster.Nodes.Count)];

    private void Step()
    {
        _budgets.Step();

        // After a clock is set back, the time that commands see runs on ahead of it.
        _latestWindow = _cluster.Up.Select(static node => node.Keyspace.Context.Times.Read().Now / WindowMilliseconds).Append(_latestWindow).Max();
        foreach (Pending done in _pending.FindAll(static one => one.Reply.IsCompleted || !one.Host.IsRunning))
        {
            _pending.Remove(done);
            ReplyText? reply = done.Reply.IsCompleted ? done.Reply.GetAwaiter().GetResult() : null;
            _cluster.Trace($"n{done.Node} {done.Line}: {(reply is null ? "lost" : reply.Text ?? string.Join(' ', reply.Texts))}");
            done.Take(reply?.Text?.StartsWith("-INDOUBT", StringComparison.Ordinal) == true ? null : reply);
            Check();
        }
    }

    private void Check()
    {
        long used = _spent + _tokens.Values.Sum(static token => token is { IsLasting: true, Attempts: 0 } ? token.Amount - token.Drawn : 0);
        if (used > Capacity + _topUpsSent)
        {
            _violation ??= $"overspent: {used} reserved or spent of {Capacity + _topUpsSent}";
        }

        // A node may have been advanced to a later window than its clock shows, but to none that no clock has reached.
        long granted = 0;
        foreach ((long window, long amount) in _rated.OrderByDescending(static grant => grant.Window))
        {
            if ((granted += amount) > Rate * (Math.Max(_latestWindow, _rated.Max(static grant => grant.Window)) - window + 1))
            {
                _violation ??= $"overspent: {granted} granted since window {window}, and the latest is {_latestWindow}";
            }
        }
    }

    private void Disturb()
    {
        SimulatedNode node = Any();
        switch (node.IsUp && node != _doomed ? _random.Next(300) : int.MaxValue)
        {
            case < 6:
                Fail(node);
                break;
            case < 8:
                _budgets.Isolate(node);
                break;
            case 8:
                _cluster.Trace($"the clock of {node} is set back");
                node.Time.Jump(TimeSpan.FromMilliseconds(-_random.Next(600)));
                break;
            case < 13 when _losesDisks:
                _cluster.Trace($"snapshot of the stopped {node}");
                node.Stop();
                node.BackUp(isSnapshot: true);
                break;
        }
    }

    /// <summary>The worst case: a node goes on granting while it is cut off, and then fails.</summary>
    private void Doom(SimulatedNode node)
    {
        _doomed = node;
        _budgets.Isolate(node);
        if (_losesDisks && (_fault == BudgetFault.KeptRunHistory || _random.Next(2) == 0))
        {
            _cluster.Trace($"back up the running {node}");
            node.BackUp(isSnapshot: _fault == BudgetFault.KeptRunHistory);
        }
    }

    /// <summary>A power loss, perhaps with the disk. One node always keeps its own.</summary>
    private void Fail(SimulatedNode node)
    {
        bool mayLose = _losesDisks && _lostDisks.Union([node]).Count() < _cluster.Nodes.Count && _cluster.Nodes.TrueForAll(static one => one.IsServing);
        _cluster.Trace($"{node} loses power");
        node.Crash(losesTail: true);
        if (mayLose && node.Restore())
        {
            _cluster.Trace($"restore {node}");
            _lostDisks.Add(node);
        }
        else if (mayLose && _random.Next(3) == 0)
        {
            _cluster.Trace($"wipe {node}");
            node.Wipe();
            _lostDisks.Add(node);
        }
    }

    /// <summary>A real node serves only once gossip has told it of the members.</summary>
    private void Act()
    {
        if (_pending.Count >= CommandsMax || _chaos.ChooseClient() is not { } node || node.Members.Memory.Length < _cluster.Nodes.Count)
        {
            return;
        }

        Held? token = _tokens.Count == 0 ? null : _tokens.Values.ElementAt(_tokens.Count - 1 - _random.Next(Math.Min(_tokens.Count, 12)));
        switch (_random.Next(40))
        {
            case var chance when chance < (_tokens.Count == 0 ? 10 : 2):
                Send(node, $"BG.CREATE stock {Capacity}");
                Send(node, $"BG.CREATE rate {Rate} MODE WINDOW {WindowMilliseconds} TTL {LongTtl}");
                break;
            case < 16:
                long ttl = _random.Next(4) == 0 ? 200 : LongTtl;
                _requests.Add($"BG.RESERVE stock {1 + _random.Next(_random.Next(4) == 0 ? 200 : 30)} TTL {ttl} REQID {_requests.Count}");
                Reserve(node, _requests[^1]);
                break;
            case < 18 when _requests.Count > 0:
                Reserve(node, _requests[^(1 + _random.Next(Math.Min(_requests.Count, 8)))]);
                break;
            case < 21 when token is not null:
                Draw(node, token);
                break;
            case < 34 when token is not null:
                End(node, token, spent: _random.Next(4) == 0 ? token.Drawn + _random.NextInt64(Math.Min(4, token.Amount - token.Drawn + 1)) : null);
                break;
            case 34:
                _topUpsSent += 2;
                Send(node, "BG.TOPUP stock 2", reply => _topUpsConfirmed += reply is { IsError: false } ? 2 : 0, refused: () => _topUpsSent -= 2);
                break;
            case 35:
                Send(node, $"BG.RECLAIM stock {Any().Number}");
                break;
            case > 35:
                Send(node, "BG.RESERVE rate 3", reply =>
                {
                    if (reply is { IsError: false })
                    {
                        _rated.Add(((reply.Parts[2].Number - LongTtl) / WindowMilliseconds, 3));
                    }
                });
                break;
        }
    }

    /// <param name="node">The client's node.</param>
    /// <param name="line">The command.</param>
    /// <param name="take">Gets the reply, or null if the outcome is unknown.</param>
    /// <param name="refused">Called if the command has surely had no effect.</param>
    private void Send(SimulatedNode node, string line, Action<ReplyText?>? take = null, Action? refused = null) =>
        _pending.Add(new Pending(node.Number, _budgets[node], line, _budgets[node].Send(line), reply =>
        {
            (reply is { IsError: true } ? refused : null)?.Invoke();
            take?.Invoke(reply);
        }));

    private void Reserve(SimulatedNode node, string line) => Send(node, line, reply =>
    {
        if (reply is { IsError: false })
        {
            _tokens.TryAdd(reply.Texts[0], new Held(reply.Texts[0], reply.Parts[1].Number) { IsLasting = line.Contains($"TTL {LongTtl}", StringComparison.Ordinal) });
        }
    });

    private void Draw(SimulatedNode node, Held token)
    {
        _spentAtMost++;
        Send(
            node, $"BG.DRAW stock {token.Text} 1",
            reply =>
            {
                if (reply is { IsError: false })
                {
                    Spend(token, ++token.Drawn);
                }
            },
            refused: () => _spentAtMost--);
    }

    /// <summary>Commits an amount, or releases the token. It may be settled already, or be so concurrently.</summary>
    private void End(SimulatedNode node, Held token, long? spent)
    {
        token.Attempts++;
        _spentAtMost += spent ?? 0;
        Send(
            node, spent is null ? $"BG.RELEASE stock {token.Text}" : $"BG.COMMIT stock {token.Text} {spent}",
            reply =>
            {
                if (reply is { IsError: false })
                {
                    _violation ??= token.IsSettled ? $"overspent: the token {token.Text} was settled twice" : null;
                    token.IsSettled = true;
                    Spend(token, token.Amount - reply.Number);
                }
            },
            refused: () => (_spentAtMost, token.Attempts) = (_spentAtMost - (spent ?? 0), token.Attempts - 1));
    }

    private void Spend(Held token, long total)
    {
        _spent += Math.Max(0, total - token.Spent);
        token.Spent = Math.Max(token.Spent, total);
    }

    /// <summary>A share that was granted twice shows only once all others are used up.</summary>
    private string? ReserveTheRest()
    {
        _budgets.Heal();
        SimulatedNode node = Any();
        for (int amount = 512; amount > 0 || _pending.Count > 0; Step())
        {
            if (_pending.Count == 0)
            {
                Reserve(node, $"BG.RESERVE stock {amount} TTL {LongTtl}");
                amount /= 2;
            }
        }

        return _violation;
    }

    private string? Settle()
    {
        _cluster.Trace("all tokens expire");
        _cluster.Nodes.ForEach(static node => node.Time.Jump(TimeSpan.FromMilliseconds(2 * LongTtl)));
        _tokens.Clear();
        _budgets.Heal();
        SimulatedNode last = Any();
        _budgets.Call(last, $"BG.CREATE stock {Capacity}");
        if (ReclaimSharesInDoubt() is { } fault)
        {
            return fault;
        }

        ReplyText info = _budgets.Call(last, "BG.INFO stock");
        long left = Field(info, "capacity") - Field(info, "spent");
        if (left + _spent > Capacity + _topUpsSent || (_lostDisks.Count == 0 && left < Capacity + _topUpsConfirmed - _spentAtMost))
        {
            return $"{left} is left of {Capacity} + {_topUpsConfirmed} to {_topUpsSent}, after {_spent} to {_spentAtMost} was spent";
        }

        return left > 0 && _budgets.Call(last, $"BG.RESERVE stock {left}") is { IsError: true } refusal ? $"{last} cannot reserve the {left} that is left: {refusal.Text}"
            : _cluster.Nodes.Exists(node => !_budgets.Call(node, "BG.RESERVE stock 1").IsError) ? "overspent: a node grants more than is left"
            : null;
    }

    /// <summary>The operator charges what clients have spent, and the ledgers lack, to the shares in doubt.</summary>
    private string? ReclaimSharesInDoubt()
    {
        foreach (SimulatedNode node in _cluster.Nodes)
        {
            ReplyText info = _budgets.Call(node, "BG.INFO stock");
            if (AccountIn(info, node.Number) is not { } account || Field(account, "in-doubt") == 0)
            {
                continue;
            }

            if (!_lostDisks.Contains(node))
            {
                return $"the share of {node} is in doubt, although it has kept its disk";
            }

            long unrecorded = Math.Max(0, _spent - Field(info, "spent"));
            ReplyText reply = _budgets.Call(Any(), $"BG.RECLAIM stock {node.Number} FORCE {unrecorded}");
            if (reply.Text!.Split(' ') is ["-ERR", "only", var free, ..])
            {
                reply = _budgets.Call(Any(), $"BG.RECLAIM stock {node.Number} FORCE {free}");
            }

            if (reply.IsError)
            {
                return $"the share of {node} cannot be reclaimed: {reply.Text}";
            }
        }

        return null;
    }

    private sealed record Pending(ushort Node, BudgetHost Host, string Line, Task<ReplyText> Reply, Action<ReplyText?> Take);

    private sealed class Held(string text, long amount)
    {
        public string Text => text;

        public long Amount => amount;

        /// <summary>Whether it cannot expire during the faults.</summary>
        public bool IsLasting { get; init; }

        /// <summary>The commits and releases that were sent and not refused.</summary>
        public int Attempts { get; set; }

        public bool IsSettled { get; set; }

        public long Drawn { get; set; }

        public long Spent { get; set; }
    }
}
