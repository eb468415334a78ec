using Marekvs.Modules.Arrays;
using Marekvs.Modules.Keys;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

/// <summary>Arrays larger than memory, compared with arrays that are not.</summary>
[TestClass]
public sealed class LargeArrayTests : ArrayCommandTests
{
    private const int Slots = 2_500;

    private static readonly string Values = string.Join(' ', Enumerable.Range(0, Slots));

    [TestMethod]
    public async Task Arscan_OfThousands_AnswersThemInOrder()
    {
        await using KeyspaceRunner small = OpenSmall();
        small.Run($"ARINSERT a {Values}");
        await small.ReopenAsync();
        (long, string)[] expected = [.. Enumerable.Range(100, 2_000).Select(i => ((long)i, $"{i}"))];
        Assert.AreEqual(Elements(expected), small.Run("ARSCAN a 100 2099"));
        Assert.AreEqual(Elements([.. Enumerable.Reverse(expected)]), small.Run("ARSCAN a 2099 0 LIMIT 2000"));
        Assert.AreEqual(Elements(), small.Run("ARSCAN a 9000 5000"));
        Assert.AreEqual(Elements(), small.Run("ARSCAN a 5000 9000"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Commands_AtRandom_AnswerAsInMemory()
    {
        await using KeyspaceRunner small = OpenSmall();
        var commands = new RandomArrayCommands(new Random(5), Slots);
        for (int round = 0; round < 8; round++)
        {
            Compare(small, $"ARSET a 0 {Values}".Split(' '));
            await small.ReopenAsync();
            for (int step = 0; step < 40; step++)
            {
                Compare(small, commands.Next());
            }

            await small.CrashAsync();
            Compare(small, "ARINFO", "a", "FULL");
            Compare(small, "DUMP", "a");
        }
    }

    private static KeyspaceRunner OpenSmall() => new(
        new RunnerSettings(Shards: 1, MemoryMax: 96 * 1024, ResidentElementsMax: 50),
        new SortedStore(),
        new ArraysModule(),
        new KeysModule());

    private void Compare(KeyspaceRunner small, params string[] command) => Assert.AreEqual(
        Keyspace.Connection.RunArguments(command), small.Connection.RunArguments(command), string.Join(' ', command));
}
