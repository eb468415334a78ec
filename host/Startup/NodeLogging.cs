using Marekvs.Host.Settings;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Marekvs.Host.Startup;

/// <summary>The log: one line a message on the console or in a file.</summary>
internal sealed class NodeLogging
{
    private volatile LogLevel _from;

    private NodeLogging(NodeSettings settings, LogFile? file, TimeProvider time)
    {
        _from = settings.Get(SettingTable.LogFrom);
        Factory = LoggerFactory.Create(logging =>
        {
            logging.Services.AddSingleton(time);
            logging.SetMinimumLevel(LogLevel.Trace);
            logging.AddFilter(level => level >= _from);
            logging.AddFilter("Microsoft", LogLevel.Warning);
            if (file is not null)
            {
                logging.AddProvider(file);
                return;
            }

            logging.AddConsole(console => console.FormatterName = LineFormatter.FormatterName);
            logging.Services.AddSingleton<ConsoleFormatter, LineFormatter>();
        });
    }

    public ILoggerFactory Factory { get; }

    /// <summary>Opens the log on the console.</summary>
    public static NodeLogging Open(NodeSettings settings, TimeProvider time) => new(settings, file: null, time);

    /// <summary>Opens the log where the settings want it.</summary>
    public static NodeLogging Open(NodeSettings settings, TimeProvider time, List<string> mistakes)
    {
        LogFile? file = settings.PathOf(settings.Get(SettingTable.LogFile)) is not ("" or "/dev/stdout") and var path ? new(path, time) : null;
        if (file?.Append("") is { } reason)
        {
            mistakes.Add($"the log cannot be written: {reason}");
        }

        return new NodeLogging(settings, file, time);
    }

    /// <summary>Lets the log follow a setting that changes while the node runs.</summary>
    public void Follow(LiveSettings live)
    {
        _from = live.LogFrom;
        live.LogFromChanged = from => _from = from;
    }
}
