namespace Marekvs.Storage.Engine.Execution;

/// <summary>A command that runs in slices, as its client sees it.</summary>
internal interface ISlicedCommand
{
    /// <summary>Whether it will be completed, even after a restart.</summary>
    bool IsCommitted { get; }

    /// <summary>The client has left, and must not be resumed.</summary>
    void Detach();
}
