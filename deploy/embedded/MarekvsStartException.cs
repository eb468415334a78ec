namespace Marekvs.Embedded;

/// <summary>A <see cref="MarekvsServer"/> cannot start. The message names each wrong option, or the other cause.</summary>
/// <param name="message">The reason.</param>
/// <param name="cause">The exception behind it, if any.</param>
public sealed class MarekvsStartException(string message, Exception? cause = null) : Exception(message, cause);
