namespace Marekvs.Testing;

/// <summary>A merge function breaks a law, or replicas have not converged. Any test framework reports it as a failure.</summary>
/// <param name="message">The counterexample and its seed.</param>
public sealed class ConvergenceException(string message) : Exception(message);
