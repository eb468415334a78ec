using CsCheck;

namespace Marekvs.Abstractions.Tests;

/// <summary>Property tests that see the same values in every run. CsCheck's own seed fixes only the first sample.</summary>
internal static class SeededSamples
{
    /// <summary>Checks a property on generated values, and lets CsCheck shrink the first one that fails.</summary>
    public static void SampleSeeded<T>(this Gen<T> generator, Action<T> assert, int count)
    {
        var random = new PCG(stream: 1, seed: 1);
        for (int i = 0; i < count; i++)
        {
            string seed = random.ToString();
            try
            {
                assert(generator.Generate(random, null, out _));
            }
            catch (Exception)
            {
                generator.Sample(assert, seed: seed, iter: count, threads: 1);
                throw;
            }
        }
    }
}
