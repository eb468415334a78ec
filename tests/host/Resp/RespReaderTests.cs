using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Resp;

namespace Marekvs.Host.Tests.Resp;

[TestClass]
public sealed class RespReaderTests
{
    private const string Corpus =
        "*1\r\n$4\r\nPING\r\n" +
        "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$0\r\n\r\n" +
        "PING\r\n" +
        "\r\n" +
        "*0\r\n*-1\r\n" +
        "set 'a b' \"c\\x41\\n\"\r\n" +
        "*2\r\n$4\r\nECHO\r\n$13\r\nline\r\n*1\r\n$1\0\r\n" +
        "echo hello\n" +
        "*1\rX$4\rYQUITzz" +
        "*2\r\n$3\r\nGET\r\n$120\r\nkeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeykeyke" +
        "ykeykeykeykeykeykeykeykeykeykeykeykeykey\r\n";

    private static readonly string[] CorpusCommands =
    [
        "[PING]", "[SET][k][]", "[PING]", "[set][a b][cA\n]", "[ECHO][line\r\n*1\r\n$1\0]", "[echo][hello]", "[QUIT]",
        $"[GET][{string.Concat(Enumerable.Repeat("key", 40))}]",
    ];

    [TestMethod]
    public void Read_WholeCorpus_FindsEveryCommand() =>
        CollectionAssert.AreEqual(CorpusCommands, ReaderProbe.ReadAll(Corpus).ToArray());

    [TestMethod]
    public void Read_CutAtEveryByte_FindsTheSame()
    {
        for (int cut = 1; cut < Corpus.Length; cut++)
        {
            CollectionAssert.AreEqual(CorpusCommands, ReaderProbe.ReadAll(Corpus, cut).ToArray(), $"cut at {cut}");
        }
    }

    [TestMethod]
    public void Read_CutAtEveryPairOfBytes_FindsTheSame()
    {
        for (int first = 1; first < Corpus.Length; first++)
        {
            for (int second = first + 1; second < Math.Min(first + 40, Corpus.Length); second++)
            {
                string[] found = [.. ReaderProbe.ReadAll(Corpus, first, second)];
                CollectionAssert.AreEqual(CorpusCommands, found, $"cut at {first} and {second}");
            }
        }
    }

    [TestMethod]
    public void Read_ByteByByte_FindsTheSame() => CollectionAssert.AreEqual(
        CorpusCommands, ReaderProbe.ReadAll(Corpus, [.. Enumerable.Range(1, Corpus.Length - 1)]).ToArray());

    [TestMethod]
    [DataRow(1000)]
    [DataRow(100_000)]
    public void Read_NoMemoryForACommand_DropsItAndReadsOn(int chunkBytes)
    {
        var full = new HeapRoom(1, () => 1, () => { }, TimeProvider.System);
        var probe = new ReaderProbe { Reader = new RespReader { Room = full } };
        string large = new('v', HeapRoom.AskFrom);
        string text = "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n" +
            $"*5\r\n$4\r\nMSET\r\n$1\r\na\r\n${large.Length}\r\n{large}\r\n$1\r\nb\r\n$1\r\nc\r\n" +
            "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
        probe.Feed(text, chunkBytes);

        CollectionAssert.AreEqual(new[] { "[GET][k]", "dropped", "[GET][k]" }, probe.Found.ToArray());
        Assert.AreEqual(0, probe.Reader.HeldBytes);
    }

    [TestMethod]
    public void Read_LargeValue_TakesLittleMoreThanItsLength()
    {
        const int ValueBytes = 2 * RequestBufferPool.BytesMax;
        var probe = new ReaderProbe();
        probe.Feed($"*5\r\n$3\r\nSET\r\n$1\r\nk\r\n${ValueBytes}\r\n{new string('v', ValueBytes)}\r\n$2\r\nEX\r\n$1\r\n9", chunkBytes: 4096);

        Assert.IsInRange(ValueBytes, ValueBytes / 16 * 17, probe.Reader.BufferBytes);
    }

    [TestMethod]
    public void TryPeek_AnywhereInTheCorpus_SaysWhatReadWillSay()
    {
        byte[] chunk = Encoding.Latin1.GetBytes(Corpus);
        int seen = 0;
        for (int start = 0; start < chunk.Length; start++)
        {
            int peeked = start;
            if (!RespReader.TryPeek(chunk, ref peeked, out ReadOnlySpan<byte> first))
            {
                Assert.AreEqual(start, peeked);
                continue;
            }

            // "*0" is no command for Read, which goes on with what follows.
            int read = start;
            var reader = new RespReader();
            Assert.AreEqual(ReadStatus.Command, reader.Read(chunk, ref read));
            if (chunk[start + 1] != (byte)'0')
            {
                CommandArgs args = reader.Args(chunk);
                Assert.AreEqual(read, peeked);
                Assert.IsTrue(first.SequenceEqual(args.Count > 1 ? args[1] : default));
                seen++;
            }
        }

        Assert.AreEqual(5, seen);
    }

    [TestMethod]
    public void TryPeek_CutShort_SaysNothing()
    {
        byte[] command = Encoding.ASCII.GetBytes("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\nvv\r\n");
        for (int length = 0; length < command.Length; length++)
        {
            int position = 0;
            Assert.IsFalse(RespReader.TryPeek(command.AsSpan(0, length), ref position, out _), $"{length} bytes");
            Assert.AreEqual(0, position);
        }
    }

    [TestMethod]
    public void Read_MillionTinyCommands_FindsThemAll()
    {
        const int Count = 1_000_000;
        byte[] chunk = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("*1\r\n$4\r\nPING\r\n", Count)));
        RespReader reader = new();
        int position = 0;
        int found = 0;
        while (position < chunk.Length)
        {
            Assert.AreEqual(ReadStatus.Command, reader.Read(chunk, ref position));
            found++;
        }

        Assert.AreEqual(Count, found);
    }

    [TestMethod]
    public void Read_CommandsInOneChunk_AllocatesNothing()
    {
        byte[] chunk = Encoding.ASCII.GetBytes(
            string.Concat(Enumerable.Repeat("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\nPING\r\n", 1000)));
        RespReader reader = new();
        ReadThrough(reader, chunk, chunk.Length);
        long before = GC.GetAllocatedBytesForCurrentThread();
        ReadThrough(reader, chunk, chunk.Length);
        Assert.AreEqual(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void Read_CommandsAcrossChunks_AllocatesNothing()
    {
        byte[] chunk = Encoding.ASCII.GetBytes(
            string.Concat(Enumerable.Repeat("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\nPING 'a'\r\n", 1000)));
        RespReader reader = new();
        ReadThrough(reader, chunk, 7);
        long before = GC.GetAllocatedBytesForCurrentThread();
        ReadThrough(reader, chunk, 7);
        Assert.AreEqual(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void Read_HugeLengthAnnounced_HoldsOnlyWhatCame()
    {
        ReaderProbe probe = new();
        long before = GC.GetAllocatedBytesForCurrentThread();
        probe.Feed("*1000000\r\n$536870912\r\nabc");
        Assert.IsEmpty(probe.Found);
        Assert.IsLessThan(100_000, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void Read_LargeArgumentInSmallChunks_IsWhole()
    {
        string value = new('v', 1_000_000);
        string text = $"*2\r\n$4\r\nECHO\r\n${value.Length}\r\n{value}\r\nPING\r\n";
        int[] cuts = [.. Enumerable.Range(1, (text.Length / 4096) - 1).Select(i => i * 4096)];
        CollectionAssert.AreEqual(new[] { $"[ECHO][{value}]", "[PING]" }, ReaderProbe.ReadAll(text, cuts).ToArray());
    }

    [TestMethod]
    public void Keep_CommandInChunk_OutlivesTheChunk()
    {
        byte[] chunk = Encoding.ASCII.GetBytes("*2\r\n$5\r\nBLPOP\r\n$1\r\nk\r\nPING\r\n");
        RespReader reader = new();
        int position = 0;
        Assert.AreEqual(ReadStatus.Command, reader.Read(chunk, ref position));
        reader.Keep(chunk);
        Array.Clear(chunk, 0, position);
        Assert.AreEqual("[BLPOP][k]", ReaderProbe.Show(reader.Args(default)));
        Assert.AreEqual(ReadStatus.Command, reader.Read(chunk, ref position));
        Assert.AreEqual("[PING]", ReaderProbe.Show(reader.Args(chunk)));
    }

    [TestMethod]
    public void Read_UnfinishedCommandBeyondLimit_IsTooLarge()
    {
        ReaderProbe probe = new();
        probe.Reader.HeldBytesMax = 1000;
        probe.Feed("*3\r\n$3\r\nSET\r\n$600\r\n" + new string('k', 600) + "\r\n$600\r\n");
        Assert.IsEmpty(probe.Found);
        probe.Feed(new string('v', 500));
        CollectionAssert.AreEqual(new[] { "! too large" }, probe.Found.ToArray());
    }

    [TestMethod]
    public void Read_TinyArgumentsWithoutEnd_AreBoundedToo()
    {
        ReaderProbe probe = new();
        probe.Reader.HeldBytesMax = 100_000;
        probe.Feed("*2000000000\r\n");
        string arguments = string.Concat(Enumerable.Repeat("$0\r\n\r\n", 1000));
        for (int thousands = 0; thousands < 12; thousands++)
        {
            Assert.IsEmpty(probe.Found);
            probe.Feed(arguments);
        }

        probe.Feed(arguments);
        CollectionAssert.AreEqual(new[] { "! too large" }, probe.Found.ToArray());
    }

    [TestMethod]
    public void Read_UnauthenticatedWithinBounds_FindsCommand()
    {
        ReaderProbe probe = new();
        probe.Reader.SetLimits(Limits.ValueBytesMax, isTrusted: false);
        probe.Feed("*2\r\n$4\r\nAUTH\r\n$16384\r\n" + new string('p', 16384) + "\r\n");
        Assert.HasCount(1, probe.Found);
        Assert.IsFalse(probe.HasFailed);
    }

    private static void ReadThrough(RespReader reader, byte[] bytes, int chunkSize)
    {
        for (int start = 0; start < bytes.Length; start += chunkSize)
        {
            ReadOnlySpan<byte> chunk = bytes.AsSpan(start, Math.Min(chunkSize, bytes.Length - start));
            int position = 0;
            while (position < chunk.Length)
            {
                reader.Read(chunk, ref position);
            }
        }
    }
}
