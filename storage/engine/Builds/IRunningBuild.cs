namespace Marekvs.Storage.Engine;

/// <summary>A command that builds a large result, as its client sees it.</summary>
internal interface IRunningBuild
{
    /// <summary>Whether it is being published. Until then, revoking the client's ticket cancels it.</summary>
    bool IsCommitted { get; }

    /// <summary>The client has left, and must not be resumed.</summary>
    void Detach();
}
