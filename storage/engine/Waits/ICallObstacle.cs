namespace Marekvs.Storage.Engine;

/// <summary>Background work that must end before a call can run.</summary>
internal interface ICallObstacle
{
    /// <summary>The error for the call if the work is stalled; otherwise null.</summary>
    byte[]? Refusal { get; }

    /// <summary>Parks a call, and resumes it when it should try again.</summary>
    void Park(IKeyWaiter call);
}
