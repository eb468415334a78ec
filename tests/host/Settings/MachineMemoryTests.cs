using Marekvs.Host.Settings;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Settings;

[TestClass]
public sealed class MachineMemoryTests
{
    private const long Megabyte = 1024 * 1024;

    [TestMethod]
    [DataRow(384, 512, 512, DisplayName = "a container, of which .NET takes three quarters")]
    [DataRow(100, 512, 100, DisplayName = "a heap that somebody has bounded")]
    [DataRow(24_000, 1L << 40, 24_000, DisplayName = "a machine")]
    public void Memory_IsThatOfTheContainer(long heap, long limit, long expected) =>
        Assert.AreEqual(expected * Megabyte, MachineMemory.Of(heap * Megabyte, limit * Megabyte));

    [TestMethod]
    [DataRow("0::/", "memory.max", "536870912\n", 536870912)]
    [DataRow("0::/pod/7", "pod/7/memory.max", "536870912\n", 536870912)]
    [DataRow("0::/", "memory.max", "max\n", long.MaxValue)]
    [DataRow("5:cpu:/\n4:memory:/pod\n0::/", "memory/pod/memory.limit_in_bytes", "536870912\n", 536870912)]
    [DataRow("4:memory:/pod", "memory/memory.limit_in_bytes", "536870912\n", 536870912)]
    [DataRow("0::/slice/task/7", "slice/memory.max", "536870912\n", 536870912)]
    [DataRow("4:memory:/slice/task/7", "memory/slice/task/memory.limit_in_bytes", "536870912\n", 536870912)]
    [DataRow("4:memory:/task/7", "memory/memory.stat", "rss 1\nhierarchical_memory_limit 536870912\nhierarchical_memsw_limit 2\n", 536870912)]
    [DataRow("4:memory:/pod", "other", "1", long.MaxValue)]
    public void Limit_OfEitherVersion_IsRead(string membership, string file, string text, long expected)
    {
        using var directory = new TemporaryDirectory();
        string limit = directory.Combine("groups/" + file);
        Directory.CreateDirectory(Path.GetDirectoryName(limit)!);
        File.WriteAllText(limit, text);
        File.WriteAllText(directory.Combine("cgroup"), membership + "\n");

        Assert.AreEqual(expected, MachineMemory.LimitIn(directory.Combine("groups"), directory.Combine("cgroup")));
        Assert.AreEqual(long.MaxValue, MachineMemory.LimitIn(directory.Path, directory.Combine("none")));
    }

    [TestMethod]
    [DataRow("max", "512", 512)]
    [DataRow("1024", "512", 512)]
    [DataRow("256", "512", 256)]
    public void Limit_IsTheLowestOfTheGroupAndItsAncestors(string own, string parent, long expected)
    {
        using var directory = new TemporaryDirectory();
        foreach ((string group, string limit) in ((string, string)[])[("slice", parent), ("slice/task", own), ("slice/sibling", "1")])
        {
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(directory.Combine(group)).FullName, "memory.max"), limit + "\n");
        }

        File.WriteAllText(directory.Combine("cgroup"), "0::/slice/task\n");

        Assert.AreEqual(expected, MachineMemory.LimitIn(directory.Path, directory.Combine("cgroup")));
    }
}
