namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>Says when compressing pays: a connection earns time for it by waiting for its link.</summary>
/// <remarks>On a link that keeps up, compressing took a third of the time of a join.</remarks>
internal sealed class CompressionCredit
{
    /// <summary>Frames that shrink much do not fill even a slow link, so each wait has to pay for many.</summary>
    private const int EarnedPerWait = 4;

    /// <summary>A peer that has stood still once is not sent compressed frames for long.</summary>
    private static readonly TimeSpan Max = TimeSpan.FromMilliseconds(200);

    private TimeSpan _credit;

    public bool IsLeft => _credit > TimeSpan.Zero;

    public void NoteWaited(TimeSpan time) => _credit = TimeSpan.FromTicks(Math.Min(Max.Ticks, _credit.Ticks + (EarnedPerWait * time.Ticks)));

    public void NoteCompressed(TimeSpan time) => _credit -= time < _credit ? time : _credit;
}
