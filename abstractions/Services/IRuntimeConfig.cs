using System.Globalization;

namespace Marekvs.Abstractions.Services;

/// <summary>The current values of the parameters of <c>CONFIG</c>, by Redis's names.</summary>
public interface IRuntimeConfig
{
    /// <summary>Raised once before modules register, and after each <c>CONFIG SET</c>. Handlers do not overlap.</summary>
    event Action? Changed;

    /// <summary>All names and aliases, in the order of <c>CONFIG GET</c>.</summary>
    IEnumerable<string> Names { get; }

    /// <summary>Whether there is such a parameter, and its value must be kept from logs and monitors.</summary>
    bool IsSecret(string parameter);

    /// <summary>The value as <c>CONFIG GET</c> shows it.</summary>
    /// <exception cref="KeyNotFoundException">There is no such parameter, or <see cref="Changed"/> has not been raised yet.</exception>
    string Read(string parameter);

    /// <summary>The value of a numeric parameter.</summary>
    long ReadNumber(string parameter) => long.Parse(Read(parameter), CultureInfo.InvariantCulture);
}
