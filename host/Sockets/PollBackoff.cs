namespace Marekvs.Host.Sockets;

/// <summary>Says whether a thread without work polls before it sleeps: as long as that has paid, and then less and less often.</summary>
/// <remarks>To wake a thread costs its client more than a short command does. But where commands are rare, or the client waits for
/// this very processor, polling finds nothing and is waste.</remarks>
internal sealed class PollBackoff
{
    /// <summary>So many waits go without polling at most, until it is tried again.</summary>
    public const int PauseMax = 256;

    private int _pause;
    private int _left;

    /// <summary>A wait begins.</summary>
    /// <returns>Whether to poll.</returns>
    public bool TakeTurn()
    {
        bool isDue = _left == 0;
        _left -= isDue ? 0 : 1;
        return isDue;
    }

    /// <summary>Tells how polling has ended.</summary>
    public void Note(bool hasFound)
    {
        _pause = hasFound ? _pause / 2 : Math.Min((2 * _pause) + 1, PauseMax);
        _left = hasFound ? 0 : _pause;
    }
}
