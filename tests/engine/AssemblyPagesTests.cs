namespace Marekvs.Storage.Engine.Tests;

/// <summary>Only pages that their file can restore are released.</summary>
[TestClass]
public sealed class AssemblyPagesTests
{
    private const string Loaded = "/opt/my node/Loaded.dll";

    [TestMethod]
    [DataRow("r-xp 00010000", Loaded, 0, 0, true)]
    [DataRow("r--s 00000000", Loaded, 0, 0, true)]
    [DataRow("r--s 00010000", Loaded, 0, 0, false)]
    [DataRow("rw-p 00010000", Loaded, 0, 0, false)]
    [DataRow("r-xp 00010000", Loaded, 4, 0, false)]
    [DataRow("r-xp 00010000", Loaded, 0, 4, false)]
    [DataRow("r-xp 00010000", "/opt/Other.dll", 0, 0, false)]
    [DataRow("r-xp 00000000", "", 0, 0, false)]
    public void Mapping_IsReleased_OnlyIfUnmodifiedAndPermanent(string accessAndOffset, string file, int anonymous, int swapped, bool isReleased)
    {
        string[] lines = [$"a000-c000 {accessAndOffset} fe:00 17      {file}", "Rss:   8 kB", $"Anonymous:   {anonymous} kB", $"Swap:   {swapped} kB"];
        (nuint, nuint)[] expected = isReleased ? [(0xa000, 0xc000)] : [];
        CollectionAssert.AreEqual(expected, AssemblyPages.FindUnmodified(lines, [Loaded, ""]).ToArray());
    }
}
