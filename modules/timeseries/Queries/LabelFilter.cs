using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>The expressions after FILTER, all of which must hold.</summary>
internal sealed class LabelFilter
{
    /// <summary>How far the lists of series are compared to find the shortest.</summary>
    private const int ProbedRows = 256;

    private readonly List<Condition> _conditions = [];

    public static Comparer<byte[]> ByteOrder { get; } = Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    public static LabelFilter Parse(CommandArgs args, int from, int end)
    {
        var filter = new LabelFilter();
        for (int i = from; i < end; i++)
        {
            filter._conditions.Add(ParseCondition(args[i]) ?? throw Errors.Of("failed parsing labels"));
        }

        return filter._conditions.Exists(static one => one.IsIndexed) ? filter : throw Errors.Of("please provide at least one matcher");
    }

    public bool Matches(List<Label> labels) => _conditions.TrueForAll(condition => condition.IsNegated !=
        labels.Exists(label => label.Name.AsSpan().SequenceEqual(condition.Name) && condition.Values?.Contains(label.Value) != false));

    /// <summary>The series whose indexed labels match, by name.</summary>
    public IEnumerable<IndexedSeries> Candidates(IndexRows rows, byte[]? after)
    {
        IEnumerable<byte[]> seriesOf(Condition condition) => Unite(condition.Values!.Select(value => rows.SeriesWith(new Label(condition.Name, value), after)));
        List<Condition> indexed = _conditions.FindAll(static one => one.IsIndexed);
        Condition shortest = indexed.Count == 1 ? indexed[0] : indexed[FindShortest(indexed.ConvertAll(one => seriesOf(one).GetEnumerator()))];
        return _conditions.Count == 1
            ? seriesOf(shortest).Select(static name => new IndexedSeries(name))
            : seriesOf(shortest).Select(name => new IndexedSeries(name, rows.LabelsOf(name))).Where(series => Matches(LabelSet.Read(series.Labels)));
    }

    /// <summary>Reads the lists side by side, so that a short one spares reading the long ones.</summary>
    private static int FindShortest(List<IEnumerator<byte[]>> lists)
    {
        int ended = -1;
        for (int rows = 0; rows < ProbedRows && ended < 0; rows++)
        {
            ended = lists.FindIndex(static list => !list.MoveNext());
        }

        lists.ForEach(static list => list.Dispose());
        return Math.Max(0, ended);
    }

    private static IEnumerable<byte[]> Unite(IEnumerable<IEnumerable<byte[]>> lists)
    {
        var heads = new PriorityQueue<IEnumerator<byte[]>, byte[]>(ByteOrder);
        void advance(IEnumerator<byte[]> list)
        {
            if (list.MoveNext())
            {
                heads.Enqueue(list, list.Current);
            }
        }

        foreach (IEnumerable<byte[]> list in lists)
        {
            advance(list.GetEnumerator());
        }

        for (byte[]? last = null; heads.TryDequeue(out IEnumerator<byte[]>? list, out byte[]? name); last = name)
        {
            if (!BytesComparer.Instance.Equals(name, last))
            {
                yield return name;
            }

            advance(list);
        }
    }

    /// <summary>Reads <c>name=value</c>, <c>name=(a,b)</c> or <c>name=</c>, or one of them with <c>!=</c>.</summary>
    private static Condition? ParseCondition(ReadOnlySpan<byte> text)
    {
        int equals = text.IndexOf((byte)'=');
        bool isNegated = equals > 0 && text[equals - 1] == '!';
        if (equals < (isNegated ? 2 : 1))
        {
            return null;
        }

        byte[] name = text[..(isNegated ? equals - 1 : equals)].ToArray();
        HashSet<byte[]> values = new(BytesComparer.Instance);
        switch (text[(equals + 1)..])
        {
            case []:
                return new Condition(name, Values: null, !isNegated);
            case [(byte)'(', (byte)')']:
                break;
            case [(byte)'(', .. var list, (byte)')']:
                foreach (Range value in list.Split((byte)','))
                {
                    values.Add(list[value].ToArray());
                }

                break;
            case [(byte)'(', ..]:
                return null;
            case var value:
                values.Add(value.ToArray());
                break;
        }

        return values.Contains([]) ? null : new Condition(name, values, isNegated);
    }

    /// <summary>The series has the label with one of the values, or with any if they are null.</summary>
    private sealed record Condition(byte[] Name, HashSet<byte[]>? Values, bool IsNegated)
    {
        public bool IsIndexed => Values is not null && !IsNegated;
    }
}
