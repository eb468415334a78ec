using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Http;

/// <summary>The newest warnings and errors of the log, for those who see the node and not its log.</summary>
/// <param name="time">The clock.</param>
internal sealed class RecentErrors(TimeProvider time) : ILoggerProvider
{
    private const int Most = 10;
    private const int CharactersMax = 500;

    private readonly ConcurrentQueue<RecentError> _errors = new();

    private DateTimeOffset Now => time.GetUtcNow();

    /// <summary>They, the oldest first.</summary>
    public IReadOnlyList<RecentError> All => [.. _errors];

    public ILogger CreateLogger(string categoryName) => new Listener(this, categoryName);

    public void Dispose()
    {
    }

    private void Add(RecentError error)
    {
        _errors.Enqueue(error);
        while (_errors.Count > Most)
        {
            _errors.TryDequeue(out _);
        }
    }

    private sealed class Listener(RecentErrors errors, string source) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and < LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                string message = formatter(state, exception);
                errors.Add(new RecentError(
                    errors.Now, logLevel.ToString().ToLowerInvariant(), source,
                    message.Length > CharactersMax ? message[..CharactersMax] : message));
            }
        }
    }
}

/// <summary>A warning or an error.</summary>
/// <param name="At">When.</param>
/// <param name="Level">warning, error or critical.</param>
/// <param name="Source">The part of the node it is from.</param>
/// <param name="Message">What was logged.</param>
internal sealed record RecentError(DateTimeOffset At, string Level, string Source, string Message);
