using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Records;

/// <summary>A k-way merge of operands. Equal elements are taken in the order of the operands.</summary>
internal sealed class MergeCursor : ScoredCursor
{
    private static readonly Comparer<Head> Order = Comparer<Head>.Create(static (left, right) =>
        left.Position != right.Position ? left.Position.CompareTo(right.Position)
        : left.Walk.Element.SequenceCompareTo(right.Walk.Element) is not 0 and int order ? order
        : left.Index.CompareTo(right.Index));

    private readonly Operand[] _operands;
    private readonly Func<Operand, ElementCursor, double>? _scoreOf;
    private readonly Func<double, double, double>? _aggregate;
    private readonly PriorityQueue<Head, Head> _heads;
    private readonly RecordWriter _element = new(64);
    private ulong _position;
    private double _score;

    /// <param name="operands">The inputs.</param>
    /// <param name="scoreOf">The score of a key's current element.</param>
    /// <param name="aggregate">Combines equal elements into one; null to keep them all.</param>
    public MergeCursor(Operand[] operands, Func<Operand, ElementCursor, double>? scoreOf, Func<double, double, double>? aggregate)
    {
        (_operands, _scoreOf, _aggregate, _heads) = (operands, scoreOf, aggregate, new(operands.Length, Order));
        for (int i = 0; i < operands.Length; i++)
        {
            Advance(new Head(operands[i].Walk(), i));
        }
    }

    public override ReadOnlySpan<byte> Element => _element.Written;

    public override ulong Position => _position;

    public override double Score => _score;

    public override bool MoveNext()
    {
        if (!_heads.TryPeek(out Head? head, out _))
        {
            return false;
        }

        _element.Clear();
        _element.WriteBytes(head.Walk.Element);
        _position = head.Position;
        _score = Take();
        while (_aggregate is not null && _heads.TryPeek(out head, out _) && head.Position == _position && head.Walk.Element.SequenceEqual(Element))
        {
            _score = _aggregate(_score, Take());
        }

        return true;
    }

    /// <returns>The score of the least element, which is passed.</returns>
    private double Take()
    {
        Head head = _heads.Dequeue();
        double score = _scoreOf is null ? 0 : head.Walk is ScoredCursor run ? run.Score : _scoreOf(_operands[head.Index], head.Walk);
        Advance(head);
        return score;
    }

    private void Advance(Head head)
    {
        if (head.Walk.MoveNext())
        {
            head.Position = head.Walk.Position;
            _heads.Enqueue(head, head);
        }
    }

    private sealed class Head(ElementCursor walk, int index)
    {
        public ElementCursor Walk => walk;

        public int Index => index;

        public ulong Position { get; set; }
    }
}
