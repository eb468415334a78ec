using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Tests.Search;

[TestClass]
public sealed class QueryBudgetTests
{
    [TestMethod]
    public void Batch_CountsTowardsTheLimit()
    {
        const int Half = Limits.SearchWorkingBytesMax / 2;
        using var budget = new QueryBudget(TimeProvider.System, new Scratch(4L * Limits.SearchWorkingBytesMax), TimeSpan.Zero);

        Assert.StartsWith("OOM", Assert.ThrowsExactly<QueryException>(() => budget.Batch([1, 2, 3], Half).First()).Message);
    }

    private sealed record Scratch(long WorkingBytes) : IScratchSpace
    {
        public Stream CreateFile() => new MemoryStream();
    }
}
