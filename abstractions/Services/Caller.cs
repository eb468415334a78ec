namespace Marekvs.Abstractions.Services;

/// <summary>What logs are told of who sent a command.</summary>
/// <param name="Address">The client's address.</param>
/// <param name="Name">The name it gave itself.</param>
/// <param name="Secrets">Bit i set: argument i must not be shown. The last bit stands for all later ones too.</param>
public readonly record struct Caller(string Address, string Name, ulong Secrets)
{
    /// <summary>The bit of an argument among the secrets.</summary>
    public static ulong BitOf(int argument) => 1UL << Math.Min(argument, 63);

    /// <summary>Whether an argument must not be shown.</summary>
    public bool Hides(int argument) => (Secrets & BitOf(argument)) != 0;
}
