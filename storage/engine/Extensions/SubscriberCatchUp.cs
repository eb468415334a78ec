using System.Text;

namespace Marekvs.Storage.Engine;

/// <summary>Parks a call until a subscriber has processed all changes so far.</summary>
internal sealed class SubscriberCatchUp(ChangePump pump) : ICallObstacle
{
    public byte[]? Refusal => pump.RoundFailure is { } failure ? Encoding.UTF8.GetBytes(failure.Message) : null;

    public void Park(IKeyWaiter call)
    {
        call.Park();

        // On another thread, because this one holds lock shards that the subscriber needs.
        _ = Task.Run(async () =>
        {
            await pump.CatchUpAsync(CancellationToken.None).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            call.Resume();
        });
    }
}
