using Marekvs.Cluster.Gossip.Transport.Mesh;

namespace Marekvs.Cluster.Tests.Wire;

[TestClass]
public sealed class CompressionCreditTests
{
    private static readonly TimeSpan Frame = TimeSpan.FromMilliseconds(1);

    private readonly CompressionCredit _credit = new();

    [TestMethod]
    public void Link_ThatKeepsUp_EarnsNothing() => Assert.IsFalse(_credit.IsLeft);

    [TestMethod]
    [DataRow(10, 40)]
    [DataRow(60_000, 200)]
    public void Wait_PaysForSomeFrames_HoweverLongItWas(int milliseconds, int frames)
    {
        _credit.NoteWaited(TimeSpan.FromMilliseconds(milliseconds));
        Assert.AreEqual(frames, Spend());
    }

    [TestMethod]
    public void Frame_ThatTookLong_LeavesNoDebt()
    {
        _credit.NoteWaited(Frame);
        _credit.NoteCompressed(TimeSpan.FromSeconds(5));
        _credit.NoteWaited(Frame);
        Assert.AreEqual(4, Spend());
    }

    private int Spend()
    {
        int frames = 0;
        for (; _credit.IsLeft; frames++)
        {
            _credit.NoteCompressed(Frame);
        }

        return frames;
    }
}
