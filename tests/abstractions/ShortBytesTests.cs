namespace Marekvs.Abstractions.Tests;

[TestClass]
public sealed class ShortBytesTests
{
    private const int LengthMax = 40;

    [TestMethod]
    public void Copy_DoesWhatTheRuntimeDoes_AtEveryLengthAndOverlap()
    {
        byte[] before = [.. Enumerable.Range(1, 3 * LengthMax).Select(static i => (byte)i)];
        for (int length = 0; length <= LengthMax; length++)
        {
            for (int to = 0; to <= 2 * LengthMax; to++)
            {
                (byte[] expected, byte[] actual) = ([.. before], [.. before]);
                expected.AsSpan(LengthMax, length).CopyTo(expected.AsSpan(to));
                ShortBytes.Copy(actual.AsSpan(LengthMax, length), actual.AsSpan(to));
                CollectionAssert.AreEqual(expected, actual, $"{length} bytes to {to}");
            }

            CollectionAssert.AreEqual(before[..length], ShortBytes.ToArray(before.AsSpan(0, length)));
        }
    }

    [TestMethod]
    public void Copy_ToTooLittleRoom_Throws() =>
        Assert.ThrowsExactly<ArgumentException>(static () => ShortBytes.Copy("12345"u8, new byte[4]));
}
