using System.Buffers.Binary;
using System.IO.Compression;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Transport.Mesh;

namespace Marekvs.Cluster.Tests.Wire;

/// <summary>Messages of any length through frames of bounded length, compressed and plain.</summary>
[TestClass]
public sealed class MeshFrameTests
{
    public static IEnumerable<object[]> Lengths =>
        from length in (int[])[0, 1, 1023, 1024, MeshFrames.FrameBytesMax, MeshFrames.FrameBytesMax + 1, 3_000_000]
        from compresses in (bool[])[false, true]
        from isRandom in (bool[])[false, true]
        select new object[] { length, compresses, isRandom };

    [TestMethod]
    [DynamicData(nameof(Lengths))]
    public void Message_ComesOutAsItWentIn(int length, bool compresses, bool isRandom)
    {
        byte[] message = new byte[length];
        if (isRandom)
        {
            new Random(length).NextBytes(message);
        }

        byte[] frames = Pack(compresses, message, [7]);
        foreach (int piece in (int[])[length < 2000 ? 1 : 5003, int.MaxValue])
        {
            List<byte[]> messages = Read(frames, piece).Messages;
            Assert.HasCount(2, messages);
            Assert.IsTrue(messages[0].AsSpan().SequenceEqual(message) && messages[1] is [7]);
        }

        if (compresses && !isRandom && length >= 1024)
        {
            Assert.IsLessThan(length / 5, frames.Length, "it gains");
        }
    }

    [TestMethod]
    public void LongMessage_IsCopiedOnce()
    {
        const int Length = 4 * MeshFrames.FrameBytesMax;
        byte[] frames = Pack(compresses: false, new byte[Length]);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Read(frames);
        Assert.IsInRange(Length, Length * 5L / 2, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void Frame_Bytes_AreFrozen()
    {
        Assert.AreEqual("03000000" + "3B73AE32" + "010203", Convert.ToHexString(MeshFrames.Wrap([1, 2, 3])));
        byte[] long3 = Pack(compresses: false, new byte[MeshFrames.FrameBytesMax + 1]);
        Assert.AreEqual(0x80040000u, BinaryPrimitives.ReadUInt32LittleEndian(long3), "the message goes on");
        byte[] small = Pack(compresses: true, new byte[2000]);
        Assert.AreEqual((uint)small.Length - 8 | 0x40000000u, BinaryPrimitives.ReadUInt32LittleEndian(small));
        Assert.AreEqual(2000u, BinaryPrimitives.ReadUInt32LittleEndian(small.AsSpan(8)));
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(40)]
    public void Frames_ThatComeWithoutPause_LeaveTheThreadToOthersInBetween(int messages)
    {
        const int Frames = 40;
        int length = Frames / messages * MeshFrames.FrameBytesMax;
        byte[] frames = Pack(compresses: false, [.. Enumerable.Repeat(new byte[length], messages)]);
        Assert.IsInRange(9, 10, Read(frames).Turns, "about one for each MiB");
    }

    [TestMethod]
    public void Stream_ThatEnds_IsToldOf()
    {
        var reader = new FrameReader();
        Assert.ThrowsExactly<EndOfStreamException>(() => reader.Add(0));
    }

    [TestMethod]
    public async Task Frame_TooLongOrDamaged_IsRefused()
    {
        byte[] frame = MeshFrames.Wrap([1, 2, 3]);
        Assert.HasCount(3, (await MeshFrames.ReadAsync(new MemoryStream(frame), 3, CancellationToken.None)).Bytes);
        await Assert.ThrowsExactlyAsync<RecordFormatException>(
            async () => await MeshFrames.ReadAsync(new MemoryStream(frame), 2, CancellationToken.None));
        frame[^1] ^= 1;
        await Assert.ThrowsExactlyAsync<RecordFormatException>(
            async () => await MeshFrames.ReadAsync(new MemoryStream(frame), 3, CancellationToken.None));
    }

    [TestMethod]
    [DataRow(uint.MaxValue)]
    [DataRow((uint)MeshFrames.FrameBytesMax + 1)]
    [DataRow(1999u)]
    [DataRow(2001u)]
    [DataRow(0u)]
    public void Frame_ThatBecomesMoreOrLessThanItSays_IsRefused(uint announced)
    {
        byte[] frame = Compressed(new byte[2000]);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(8), announced);
        Refuse(Sealed(frame));
    }

    [TestMethod]
    public void Frame_ThatBecomesALot_IsRefusedWithoutRoomForIt()
    {
        // A gigabyte of zeros is a few kilobytes.
        byte[] bomb = Compress(new byte[256 * 1024 * 1024]);
        Assert.IsLessThan(MeshFrames.FrameBytesMax, bomb.Length);
        byte[] frame = [.. new byte[12], .. bomb];
        BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(8), MeshFrames.FrameBytesMax);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Refuse(Sealed(frame));
        Assert.IsLessThan(8 * 1024 * 1024, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void Frame_ThatIsNoCompressedOne_IsRefused()
    {
        Refuse(Sealed([.. new byte[8], 1, 0, 0, 0, 1, 2, 3]));
        Refuse(Sealed([.. new byte[8], 1, 0]));
    }

    [TestMethod]
    public void Message_ThatGoesOnWithNothing_IsRefused()
    {
        byte[] first = new byte[9];
        MeshFrames.WriteHeader(first, isCompressed: false, goesOn: true);
        byte[] next = new byte[8];
        MeshFrames.WriteHeader(next, isCompressed: false, goesOn: true);
        Refuse([.. first, .. next, .. next]);
    }

    private static void Refuse(byte[] frames) =>
        Assert.ThrowsExactly<RecordFormatException>(() => Read(frames));

    private static (List<byte[]> Messages, int Turns) Read(ReadOnlySpan<byte> frames, int piece = int.MaxValue)
    {
        var reader = new FrameReader();
        (List<byte[]> messages, int turns) = ([], 0);
        for (int count; !frames.IsEmpty; frames = frames[count..])
        {
            count = Math.Min(Math.Min(piece, frames.Length), reader.Room.Length);
            frames[..count].CopyTo(reader.Room.Span);
            reader.Add(count);
            while (reader.Take(static () => { }) is { } message)
            {
                messages.Add(message);
            }

            turns += reader.EndsTurn() ? 1 : 0;
        }

        return (messages, turns);
    }

    private static byte[] Compress(byte[] plain)
    {
        byte[] packed = new byte[MeshFrames.FrameBytesMax];
        Assert.IsTrue(ZstandardEncoder.TryCompress(plain, packed, out int written));
        return packed[..written];
    }

    private static byte[] Compressed(byte[] plain)
    {
        byte[] frame = [.. new byte[12], .. Compress(plain)];
        BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(8), plain.Length);
        return frame;
    }

    private static byte[] Sealed(byte[] frame)
    {
        MeshFrames.WriteHeader(frame, isCompressed: true, goesOn: false);
        return frame;
    }

    private static byte[] Pack(bool compresses, params byte[][] messages)
    {
        var writer = new FrameWriter();
        var stream = new MemoryStream();
        foreach (byte[] message in messages)
        {
            int at = 0;
            do
            {
                at += writer.Add(message.AsSpan(at), compresses);
                stream.Write(writer.Frames.Span);
                writer.Clear();
            }
            while (at < message.Length);
        }

        return stream.ToArray();
    }
}
