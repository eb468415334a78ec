namespace Marekvs.Modules.Scripting;

/// <summary>What earlier runs of a script or function tell of the next: it need not begin twice.</summary>
internal sealed class RunHistory
{
    private volatile bool _opensUnnamedKeys;
    private volatile bool _takesLong;

    /// <summary>Whether it has opened keys that its caller did not name: it enters the whole keyspace from then on.
    /// </summary>
    public bool OpensUnnamedKeys => _opensUnnamedKeys;

    /// <summary>Whether it took so long the last time that it had better run where it keeps no other client waiting.
    /// </summary>
    public bool TakesLong => _takesLong;

    /// <summary>A run has ended. Only what is new is written, for all threads read here.</summary>
    public void Note(bool tookLong, bool openedUnnamedKeys)
    {
        if (_takesLong != tookLong)
        {
            _takesLong = tookLong;
        }

        if (openedUnnamedKeys)
        {
            _opensUnnamedKeys = true;
        }
    }
}
