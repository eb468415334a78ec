using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Tests.History;

/// <summary>Says what a history must come to from cause and effect alone, without clocks, vectors or merges: what
/// nobody removed in knowledge of it is there.</summary>
public sealed class Oracle
{
    private readonly List<Operation> _operations = [];

    public int Add(Operation operation)
    {
        _operations.Add(operation);
        return _operations.Count - 1;
    }

    public Operation this[int id] => _operations[id];

    /// <summary>What a replica that knows certain operations would cover by replacing certain keys.</summary>
    public HashSet<int> Known(IReadOnlySet<int> known, Func<int, bool> isKey, params OperationKind[] kinds) =>
        [.. known.Where(id => kinds.Contains(_operations[id].Kind) && isKey(_operations[id].Key))];

    /// <param name="key">The key.</param>
    /// <param name="shownDeadline">What a replica shows. Where no set deadline is left, any that an increment has
    /// carried is right.</param>
    public KeyView View(int key, long shownDeadline)
    {
        var covered = new HashSet<int>(_operations.SelectMany(o => o.Covered));
        var coveredDeadlines = new HashSet<int>(_operations.SelectMany(o => o.CoveredDeadlines));
        var dots = new List<Dot>();
        bool hasCounter = false;
        Int128 sum = 0;
        long deadline = long.MinValue;
        Operation[] puts = [.. _operations.Where((o, id) => o.Key == key && o.Kind == OperationKind.Put && !covered.Contains(id))];
        Operation? winner = puts.Where(o => !o.IsIfFirst).MaxBy(o => o.Dot) ?? puts.MinBy(o => o.Dot);
        bool isCarried = _operations.Exists(o => o.Key == key && o.Kind == OperationKind.Increment && o.Deadline == shownDeadline);
        for (int id = 0; id < _operations.Count; id++)
        {
            Operation operation = _operations[id];
            if (operation.Key != key)
            {
                continue;
            }

            bool isLeft = !covered.Contains(id);
            if (operation.Kind == OperationKind.Put && isLeft)
            {
                dots.Add(operation.Dot);
            }
            else if (operation.Kind == OperationKind.Increment && isLeft)
            {
                hasCounter = true;
                sum += operation.Amount;
            }

            if ((operation.Kind == OperationKind.Expire || ReferenceEquals(operation, winner)) && !coveredDeadlines.Contains(id))
            {
                deadline = Math.Max(deadline, operation.Deadline);
            }
        }

        return dots.Count == 0 && !hasCounter
            ? KeyView.Absent
            : new KeyView(
                string.Join(' ', dots.Order()), hasCounter, sum,
                deadline != long.MinValue ? deadline : isCarried ? shownDeadline : Cell.NoDeadline);
    }
}
