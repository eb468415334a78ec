using Marekvs.Host.Sockets;

namespace Marekvs.Host.Tests.Sockets;

[TestClass]
public sealed class PollBackoffTests
{
    private readonly PollBackoff _backoff = new();

    [TestMethod]
    public void Polling_ThatFindsWork_GoesOn() => Assert.AreEqual(1000, CountPolls(1000, finds: true));

    [TestMethod]
    public void Polling_InVain_BecomesRare()
    {
        CountPolls(2 * PollBackoff.PauseMax, finds: false);

        Assert.AreEqual(10, CountPolls(10 * (PollBackoff.PauseMax + 1), finds: false));
    }

    [TestMethod]
    public void Polling_ThatPaysAgain_IsTakenUpAfterOnePause()
    {
        CountPolls(100_000, finds: false);
        CountPolls(PollBackoff.PauseMax + 1, finds: true);

        Assert.AreEqual(1000, CountPolls(1000, finds: true));
    }

    [TestMethod]
    public void Polling_InVainNowAndThen_PausesBriefly()
    {
        for (int i = 0; i < 10; i++)
        {
            CountPolls(1, finds: false);

            Assert.AreEqual(99, CountPolls(100, finds: true));
        }
    }

    private int CountPolls(int waits, bool finds)
    {
        int polls = 0;
        for (int i = 0; i < waits; i++)
        {
            if (_backoff.TakeTurn())
            {
                polls++;
                _backoff.Note(finds);
            }
        }

        return polls;
    }
}
