using System.Globalization;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>Results go to the output, progress and warnings to the errors. Any thread may write.</summary>
internal sealed class ToolConsole(TextWriter output, TextWriter errors, TimeProvider time)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    public TimeProvider Time => time;

    public static string Size(long bytes) =>
        string.Create(CultureInfo.InvariantCulture, $"{bytes / (bytes < 1e6 ? 1e3 : 1e6):N1} {(bytes < 1e6 ? "kB" : "MB")}");

    /// <summary>In the form that <c>--until</c> takes.</summary>
    public static string TimeOf(Stamp stamp) =>
        DateTimeOffset.FromUnixTimeMilliseconds(stamp.UnixMilliseconds).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public void Print(string line) => output.WriteLine(line);

    public void Warn(string line) => errors.WriteLine(line);

    /// <summary>Returns a function that adds up bytes, and shows their sum now and then.</summary>
    /// <param name="activity">Begins each line.</param>
    /// <param name="total">0 if it is unknown.</param>
    public Action<long> Progress(string activity, long total)
    {
        var turn = new Lock();
        (long began, long done) = (time.GetTimestamp(), 0);
        long shownAt = began;
        return bytes =>
        {
            lock (turn)
            {
                done += bytes;
                if (time.GetElapsedTime(shownAt) >= ProgressInterval)
                {
                    shownAt = time.GetTimestamp();
                    string share = total > 0 ? $" of {Size(total)} ({100 * done / total}%)" : "";
                    errors.WriteLine($"{activity}: {Size(done)}{share}, {Size((long)(done / time.GetElapsedTime(began).TotalSeconds))}/s");
                }
            }
        };
    }
}
