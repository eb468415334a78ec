namespace Marekvs.Storage.Engine;

/// <summary>
/// Chance for a call that runs commands: the same in each run. What a script draws may be the name of its next key. With new
/// luck in each run it would prefer keys that are in memory, and one that draws many would be taken back for ever.
/// </summary>
/// <remarks>Each command has numbers of its own, so that one which takes more of them in some run does not shift those of the
/// others. The generator is SplitMix64 (Steele, Lea and Flood, 2014).</remarks>
/// <param name="source">Gives the seeds of calls.</param>
internal sealed class RepeatedRandom(Random source) : Random(Seed: 0)
{
    private const ulong Gamma = 0x9E3779B97F4A7C15;
    private const int FractionBits = 53;

    private CallTicket? _ticket;
    private bool _isSeeded;
    private ulong _state;

    /// <summary>Grows when a command begins or ends. Set back, the numbers from there on come again.</summary>
    public long Step
    {
        get;
        set => (field, _isSeeded) = (value, false);
    }

    /// <summary>A run of a call begins.</summary>
    public void Begin(CallTicket? ticket) => (_ticket, Step) = (ticket, 0);

    public override int Next() => (int)(Sample() * int.MaxValue);

    protected override double Sample()
    {
        if (!_isSeeded)
        {
            _isSeeded = true;
            _state = Mix((_ticket!.Seed ??= (ulong)source.NextInt64()) + ((ulong)Step * Gamma));
        }

        return (double)(Mix(_state += Gamma) >> (64 - FractionBits)) / (1L << FractionBits);
    }

    private static ulong Mix(ulong bits)
    {
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }
}
