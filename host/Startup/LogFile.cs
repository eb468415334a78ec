using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Startup;

/// <summary>The log in a file, which is opened for each line: logrotate may move it away without telling anybody.</summary>
internal sealed class LogFile(string path, TimeProvider time) : ILoggerProvider, ILogger
{
    private readonly Lock _lock = new();
    private readonly LineFormatter _formatter = new(time);

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        using var line = new StringWriter();
        _formatter.Write(new LogEntry<TState>(logLevel, "", eventId, state, exception, formatter), null, line);
        if (Append(line.ToString()) is not null)
        {
            Console.Error.Write(line);
        }
    }

    /// <returns>Null, or why it cannot be written.</returns>
    public string? Append(string text)
    {
        try
        {
            lock (_lock)
            {
                using var file = new StreamWriter(
                    new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete));
                file.Write(text);
            }

            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    public void Dispose()
    {
    }
}
