using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Marekvs.Embedded;

/// <summary>Runs a node with a .NET host.</summary>
public static class MarekvsServices
{
    /// <summary>Adds a <see cref="MarekvsServer"/> as a singleton and a hosted service. It serves before the hosted services that are added
    /// later start, and stops after them.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the options. The log and the clock default to the application's.</param>
    /// <returns>The same collection.</returns>
    public static IServiceCollection AddMarekvs(this IServiceCollection services, Action<MarekvsOptions>? configure = null) => services
        .AddSingleton(provider =>
        {
            var options = new MarekvsOptions
            {
                Logs = provider.GetService<ILoggerFactory>(),
                Time = provider.GetService<TimeProvider>() ?? TimeProvider.System,
            };
            configure?.Invoke(options);
            return new MarekvsServer(options);
        })
        .AddHostedService(static provider => provider.GetRequiredService<MarekvsServer>());
}
