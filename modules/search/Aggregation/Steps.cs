using Marekvs.Modules.Search.Expressions;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Aggregation;

/// <summary>A stage of a query's pipeline.</summary>
internal abstract class Step(string name)
{
    public string Name => name;

    /// <summary>Whether it needs no other rows, so that each node can run it on its own.</summary>
    public virtual bool IsPerRow => false;

    public static IAsyncEnumerable<Row> RunAll(IEnumerable<Step> steps, IAsyncEnumerable<Row> rows, QueryBudget budget) =>
        steps.Aggregate(rows, (input, step) => step.RunAsync(input, budget)).Select(budget.Lists.Load);

    public abstract IAsyncEnumerable<Row> RunAsync(IAsyncEnumerable<Row> rows, QueryBudget budget);
}

/// <summary>Changes or drops single rows.</summary>
/// <param name="name">For FT.PROFILE.</param>
/// <param name="keeps">May change the row.</param>
/// <param name="isPerRow">False if it needs <see cref="QueryBudget.ScoreMax"/> of all nodes.</param>
internal sealed class RowStep(string name, Func<Row, QueryBudget, bool> keeps, bool isPerRow = true) : Step(name)
{
    public override bool IsPerRow => isPerRow;

    public static RowStep Filter(Expression condition) => new("Filter", (row, _) => condition.Evaluate(row).IsTrue);

    public static RowStep Apply(Expression expression, string property) => new("Projector", (row, _) =>
    {
        row[property] = expression.Evaluate(row);
        return true;
    });

    /// <param name="isNormalized">Whether scores are divided by the highest.</param>
    /// <param name="properties">They get the score.</param>
    public static RowStep Score(bool isNormalized, params string[] properties) => new("Scorer", (row, budget) =>
    {
        row.Score /= isNormalized && budget.ScoreMax > 0 ? budget.ScoreMax : 1;
        Array.ForEach(properties, property => row[property] = row.Score);
        return true;
    }, isPerRow: !isNormalized);

    public override IAsyncEnumerable<Row> RunAsync(IAsyncEnumerable<Row> rows, QueryBudget budget) => rows.Where(row =>
    {
        budget.Step();
        return keeps(row, budget);
    });
}

/// <summary>SORTBY and LIMIT. It keeps only the rows up to the end of the limit, and leaves equal rows in their order.</summary>
internal sealed class ArrangeStep() : Step("Sorter")
{
    /// <summary>As in Redis, SORTBY without MAX or LIMIT yields so many rows.</summary>
    public const int DefaultCount = 10;

    public Comparison<Row>? Order { get; set; }

    public long Offset { get; set; }

    public long Count { get; set; } = DefaultCount;

    public static int ByScore(Row left, Row right) => right.Score.CompareTo(left.Score);

    public static int ByDistance(Row left, Row right) => left.Distance.CompareTo(right.Distance);

    public override async IAsyncEnumerable<Row> RunAsync(IAsyncEnumerable<Row> rows, QueryBudget budget)
    {
        if (Order is null && Count > 0)
        {
            await foreach (Row row in rows.Skip((int)Offset).Take((int)Count))
            {
                yield return row;
            }

            yield break;
        }

        QuerySort<NumberedRow> top = budget.CreateSort(NumberedRow.Stable((left, right) => Order!(left.Row, right.Row)), Count == 0 ? 0 : Offset + Count);
        long total = 0;
        await foreach (Row row in rows)
        {
            budget.Step();
            top.Add(new NumberedRow(row, total++));
        }

        budget.Total = total;
        foreach ((Row row, _, _) in top.Drain().Skip((int)Offset))
        {
            yield return row;
        }
    }
}
