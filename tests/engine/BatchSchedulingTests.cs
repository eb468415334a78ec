namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class BatchSchedulingTests
{
    private const string DefaultPolicy = "0";
    private const string BatchPolicy = "3";

    /// <summary>Field 41 of proc_pid_stat(5). The fields after the name start with the third.</summary>
    private static string Policy => File.ReadAllText("/proc/thread-self/stat").Split(") ")[^1].Split(' ')[41 - 3];

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    public void Run_ChangesTheDefaultPolicy_AndRestoresItAfterAFailure()
    {
        string before = Policy;
        IOException failure = Assert.ThrowsExactly<IOException>(static () => BatchScheduling.Run(static () => throw new IOException(Policy)));

        Assert.AreEqual(before == DefaultPolicy ? BatchPolicy : before, failure.Message);
        Assert.AreEqual(before, Policy);
    }
}
