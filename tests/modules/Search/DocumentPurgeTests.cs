using Marekvs.Abstractions;
using Marekvs.Modules.Search.Commands;

namespace Marekvs.Modules.Tests.Search;

/// <summary>The rounds of FT.DROPINDEX DD.</summary>
[TestClass]
public sealed class DocumentPurgeTests
{
    private const int NameBytes = 20_000;

    private readonly List<string> _documents = [.. Enumerable.Range(0, 500).Select(static number => $"{number}".PadRight(NameBytes))];
    private readonly List<long> _limits = [];

    [TestMethod]
    public async Task Round_ThatOthersHaveDeletedFirst_IsNotTheLast()
    {
        await DocumentPurge.RunAsync(ListAsync, keys =>
        {
            long deleted = _documents.RemoveAll(keys.ToHashSet().Contains);
            return Task.FromResult(_limits.Count == 1 ? 0 : deleted);
        });

        Assert.IsEmpty(_documents);
        Assert.IsLessThanOrEqualTo(Limits.ScanBatchBytes, _limits.Skip(1).Max() * NameBytes);
    }

    [TestMethod]
    public async Task Index_ThatKeepsListingAbsentKeys_EndsThePurge()
    {
        await DocumentPurge.RunAsync(ListAsync, static _ => Task.FromResult(0L));

        Assert.IsLessThan(4, _limits.Count);
    }

    private Task<List<string>> ListAsync(long limit)
    {
        _limits.Add(limit);
        return Task.FromResult(_documents.Take((int)limit).ToList());
    }
}
