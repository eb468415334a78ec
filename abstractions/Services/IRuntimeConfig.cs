using System.Globalization;

namespace Marekvs.Abstractions.Services;

/// <summary>The current values of the parameters of <c>CONFIG</c>, by Redis's names.</summary>
public interface IRuntimeConfig
{
    /// <summary>Raised once before modules register, and after each <c>CONFIG SET</c>. Handlers do not overlap.</summary>
    event Action? Changed;

    /// <summary>The value as <c>CONFIG GET</c> shows it.</summary>
    /// <exception cref="KeyNotFoundException">There is no such parameter, or <see cref="Changed"/> has not been raised yet.</exception>
    string Read(string parameter);

    /// <summary>The value of a numeric parameter.</summary>
    long ReadNumber(string parameter) => long.Parse(Read(parameter), CultureInfo.InvariantCulture);
}
