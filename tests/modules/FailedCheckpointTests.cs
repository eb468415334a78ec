using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Tests.Arrays;
using Marekvs.Modules.Tests.Streams;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Half of all checkpoints fail, as on a full disk, with commands and unloading before, during and after each, and crashes.
/// Replies must equal those of a keyspace that keeps everything in memory.</summary>
[TestClass]
public sealed class FailedCheckpointTests
{
    private static readonly int Steps = TestSize.Of(750, whenLong: 3000);

    /// <summary>Each row draws the commands with one initial, so that its few keys are written often between two checkpoints.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow('H', 0)]
    [DataRow('H', 4096)]
    [DataRow('Z', 8)]
    [DataRow('S', 8)]
    [DataRow('L', 0)]
    [DataRow('L', 4096)]
    [DataRow('X', 8)]
    [DataRow('A', 8)]
    public async Task RandomCommands_AroundFailedCheckpoints_LoseNothing(char initial, int residentElementsMax)
    {
        // After a range tombstone, a sorted set would wait for the checkpoint that the test holds up.
        var settings = new RunnerSettings(ResidentElementsMax: residentElementsMax) { RangeTombstoneElements = initial == 'Z' ? int.MaxValue : 16 };

        Assert.IsNull(await FindDifferenceAsync(settings, Draw(initial).Take(Steps)));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1, 0)]
    [DataRow(2, 4096)]
    public async Task RandomExpiry_AroundFailedAndInterruptedCheckpoints_RestoresNothingAndLosesNothing(int seed, int residentElementsMax)
    {
        const string Key = "(a|a|b)";
        const string Field = "(f|g|h)";
        const string Ttl = "(10|30|1000)";
        var random = new Random(seed);
        var commands = new CommandDraws(
            random,
            $"(HSET|HINCRBY|HINCRBY) {Key} {Field} 1",
            $"HPEXPIRE {Key} {Ttl} FIELDS 2 {Field} {Field}",
            $"(HSETEX {Key} (PX {Ttl}|KEEPTTL) FIELDS 1 {Field} 2|PEXPIRE {Key} {Ttl})",
            $"(HGETALL {Key}|PTTL {Key}|HPTTL {Key} FIELDS 3 f g h)",
            $"(HDEL {Key} {Field}|DEL {Key}|RENAME {Key} {Key}|RPUSH {Key} x|INCR {Key})");
        IEnumerable<string[]> steps = Enumerable.Range(0, Steps).Select(_ => random.Next(40) switch
        {
            0 => ["interrupt"],
            1 => ["tick"],
            < 6 => ["advance"],
            _ => DrawFault(random) ?? commands.Next(),
        });

        Assert.IsNull(await FindDifferenceAsync(new RunnerSettings(ResidentElementsMax: residentElementsMax), steps));
    }

    private static string[]? DrawFault(Random random) => random.Next(400) switch
    {
        < 4 => ["crash"],
        < 16 => ["begin", "storing"],
        < 32 => ["begin", "failing"],
        < 64 => ["end"],
        < 128 => ["unload"],
        _ => null,
    };

    /// <summary>Commands, and steps of the test in lower case.</summary>
    private static IEnumerable<string[]> Draw(char initial)
    {
        var random = new Random(initial);
        var commands = new RandomCommands(random);
        var arrays = new RandomArrayCommands(random, slots: 3000);
        var streams = new RandomStreamCommands(random);
        string[] NextCommand() => random.Next(8) switch { 0 => arrays.Next(), 1 => streams.Next(), _ => commands.NextSteady() };
        string[] NextOfFamily() => Enumerable.Repeat(0, int.MaxValue).Select(_ => NextCommand()).First(command =>
            command[0][0] == initial || command[0] is "DEL" or "UNLINK" or "RENAME" or "COPY" or "RPUSH");
        while (true)
        {
            yield return DrawFault(random) ?? NextOfFamily();
        }
    }

    private static async Task<string?> FindDifferenceAsync(RunnerSettings settings, IEnumerable<string[]> steps)
    {
        await using KeyspaceRunner reference = ModuleSet.Open();
        await using KeyspaceRunner runner = ModuleSet.Open(settings);
        Task? checkpoint = null;
        async Task EndCheckpointAsync()
        {
            var store = (SortedStore)runner.Store;
            store.HoldsCommits = false;
            if (Interlocked.Exchange(ref checkpoint, null) is { } running)
            {
                // Unloading races with the rollback.
                while (!running.IsCompleted)
                {
                    runner.Unload();
                }

                await (store.FailsCommits ? Assert.ThrowsExactlyAsync<StorageException>(() => running) : running);
                store.FailsCommits = false;
            }
        }

        try
        {
            foreach ((int number, string[] step) in steps.Index())
            {
                // A rename may wait for the checkpoint.
                if (step[0] is "begin" or "end" or "crash" or "interrupt" or "tick" or "RENAME" or "RENAMENX" or "MOVE")
                {
                    await EndCheckpointAsync();
                }

                switch (step)
                {
                    case ["begin", var outcome]:
                        var store = (SortedStore)runner.Store;
                        (store.HoldsCommits, store.FailsCommits) = (true, outcome == "failing");
                        checkpoint = Task.Run(() => runner.Keyspace.CheckpointAsync());
                        Assert.IsTrue(SpinWait.SpinUntil(() => store.IsHoldingCommit, Eventually.Patience));
                        break;
                    case ["crash"]:
                        await runner.CrashAsync();
                        break;
                    case ["interrupt"]:
                        await runner.Keyspace.CheckpointAsync();
                        await runner.CrashAsync(withinCheckpoint: true);
                        break;
                    case ["tick"]:
                        await runner.Keyspace.TickAsync();
                        break;
                    case ["advance"]:
                        runner.Advance(10);
                        reference.Advance(10);
                        break;
                    case ["unload"]:
                        runner.Unload();
                        break;
                    case not ["end"]:
                        reference.Connection.PacksKeys = runner.Connection.PacksKeys = false;
                        (string expected, string actual) = (reference.Connection.RunArguments(step), runner.Connection.RunArguments(step));
                        if (actual != expected)
                        {
                            return $"step {number}: {string.Join(' ', step)} answers {actual} instead of {expected}";
                        }

                        break;
                }
            }

            return null;
        }
        finally
        {
            await EndCheckpointAsync();
        }
    }
}
