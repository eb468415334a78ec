namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>Where a tool reads and writes.</summary>
/// <param name="input">Standard input.</param>
/// <param name="output">For results.</param>
/// <param name="error">For progress and failures.</param>
/// <param name="isWatched">Whether the latter is a screen, on which a line can be drawn again.</param>
/// <param name="time">The clock.</param>
internal sealed class Terminal(Stream input, TextWriter output, TextWriter error, bool isWatched, TimeProvider time)
{
    private const int BarLength = 20;

    private readonly TimeSpan _showEvery = TimeSpan.FromSeconds(isWatched ? 0.2 : 5);
    private long _shownAt = time.GetTimestamp();

    public Stream Input => input;

    public TimeProvider Time => time;

    public static Terminal OfProcess(TimeProvider time) =>
        new(Console.OpenStandardInput(), Console.Out, Console.Error, !Console.IsErrorRedirected, time);

    public void Tell(string line)
    {
        EraseProgress();
        output.WriteLine(line);
    }

    public void Complain(string line)
    {
        EraseProgress();
        error.WriteLine(line);
    }

    /// <summary>Shows how far something is, unless that was shown just now.</summary>
    public void Show(TransferProgress progress)
    {
        if (time.GetElapsedTime(_shownAt) < _showEvery)
        {
            return;
        }

        _shownAt = time.GetTimestamp();
        EraseProgress();
        string bar = progress.Percent is { } percent ? $"[{new string('#', (int)(percent * BarLength / 100)),-BarLength}] " : "";
        error.Write($"{bar}{progress}{(isWatched ? "" : error.NewLine)}");
    }

    private void EraseProgress() => error.Write(isWatched ? "\r\e[K" : "");
}
