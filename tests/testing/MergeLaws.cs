using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Testing;

/// <summary>Checks that a merge function is a join: idempotent, commutative and associative, byte for byte.</summary>
public static class MergeLaws
{
    private const int PoolMax = 64;

    /// <summary>Checks random payloads, and the results of merging them. These must also pass the kind's <see cref="RecordKind.Test"/>, which
    /// is asked with an empty element name.</summary>
    /// <param name="kind">A record kind with a merge function.</param>
    /// <param name="payload">Makes a payload that the module could have written. Draw from few values, so that ties occur.</param>
    /// <param name="seed">The same seed checks the same payloads.</param>
    /// <param name="rounds">The number of triples.</param>
    /// <exception cref="ConvergenceException">A law does not hold.</exception>
    public static void Check(RecordKind kind, Func<Random, byte[]> payload, int seed = 1, int rounds = 2000)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(rounds);
        MergeFunction function = kind.Merge ?? throw new ArgumentException($"\"{kind.Name}\" has no merge function.", nameof(kind));
        var random = new Random(seed);
        List<byte[]> merged = [];
        byte[] next() => merged.Count > 0 && random.Next(2) == 0 ? merged[random.Next(merged.Count)] : payload(random);
        byte[] join(byte[] left, byte[] right)
        {
            var joined = new RecordWriter();
            function(left, right, joined);
            return joined.ToArray();
        }

        for (int round = 0; round < rounds; round++)
        {
            (byte[] a, byte[] b, byte[] c) = (next(), next(), next());
            byte[] ab = join(a, b);
            string? broken = Compare("is not idempotent: a+a and a", join(a, a), a) ??
                Compare("is not commutative: a+b and b+a", ab, join(b, a)) ??
                Compare("is not associative: (a+b)+c and a+(b+c)", join(ab, c), join(a, join(b, c))) ??
                (kind.Test?.Invoke([], ab) == false ? $"gives a payload that the kind's test refuses: a+b is {Show(ab)}" : null);
            if (broken is not null)
            {
                throw new ConvergenceException(
                    $"The merge function of \"{kind.Name}\" {broken}, for a = {Show(a)}, b = {Show(b)}, c = {Show(c)} (seed {seed}, round {round}).");
            }

            // Starting over keeps the pool from settling on one greatest payload.
            merged = merged.Count < PoolMax ? [.. merged, ab] : [];
        }
    }

    private static string? Compare(string law, byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other) ? null : $"{law} are {Show(one)} and {Show(other)}";

    private static string Show(byte[] payload) => "0x" + Convert.ToHexString(payload);
}
