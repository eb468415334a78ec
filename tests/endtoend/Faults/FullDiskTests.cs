using System.Globalization;
using Marekvs.EndToEnd.Processes;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A full disk refuses writes and nothing else, and it is over when there is space again.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class FullDiskTests
{
    private const int DiskMegabytes = 200;
    private const int ValueBytes = 100_000;
    private const int KeysBefore = 100;

    /// <summary>More than the disk takes, so the loop below ends by a refusal.</summary>
    private const int KeysAtMost = 5000;

    [TestMethod]
    [DataRow("rocksdb")]
    [DataRow("litedb")]
    public async Task FullDisk_RefusesWritesOnly_AndRecoversWhenSpaceReturns(string storage)
    {
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        string data = Directory.CreateDirectory(disk.File("data")).FullName;
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data,
            Storage = storage,
            RespAddress = $"127.0.0.1:{ports.Next()}",
            Environment = new Dictionary<string, string>
            {
                ["MAREKVS_SEGMENT"] = "8mb",
                ["MAREKVS_CHECKPOINT_SECONDS"] = "1",
            },
        });
        using RespClient client = node.Connect();
        SampleData.Write(client, 0, KeysBefore, ValueBytes);

        string ballast = disk.Fill();
        int acknowledged = WriteUntilRefused(client, KeysBefore);

        SampleData.AssertAllThere(client, 0, acknowledged, ValueBytes);
        Assert.AreEqual("+PONG", SampleData.Answer(client.Call("PING")));
        Assert.IsFalse(node.HasExited);

        File.Delete(ballast);
        await RecoversAsync(
            node,
            writer => !Set(writer, acknowledged).IsError,
            reader => SampleData.AssertAllThere(reader, 0, acknowledged + 1, ValueBytes));
        node.Kill();
        await node.RestartAsync();
        using RespClient again = node.Connect();
        SampleData.AssertAllThere(again, 0, acknowledged + 1, ValueBytes);
        Assert.AreEqual("+OK", SampleData.Answer(again.Call("SET", "after", "1")));
    }

    [TestMethod]
    public async Task FullDisk_KilledWhileFull_KeepsWhatWasAcknowledged()
    {
        using var disk = new MemoryDisk(DiskMegabytes);
        string data = Directory.CreateDirectory(disk.File("data")).FullName;
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data,
            Environment = new Dictionary<string, string> { ["MAREKVS_SEGMENT"] = "8mb" },
        });
        int acknowledged;
        string ballast;
        using (RespClient client = node.Connect())
        {
            SampleData.Write(client, 0, KeysBefore, ValueBytes);
            ballast = disk.Fill();
            acknowledged = WriteUntilRefused(client, KeysBefore);
        }

        node.Kill();
        File.Delete(ballast);
        await node.RestartAsync();

        using RespClient again = node.Connect();
        SampleData.AssertAllThere(again, 0, acknowledged, ValueBytes);
    }

    [TestMethod]
    [DataRow("DEL")]
    [DataRow("UNLINK")]
    [DataRow("FLUSHALL")]
    public async Task FullDisk_TakesDeletes(string command)
    {
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = Directory.CreateDirectory(disk.File("data")).FullName,
            RespAddress = $"127.0.0.1:{ports.Next()}",
            Environment = new Dictionary<string, string> { ["MAREKVS_SEGMENT"] = "8mb" },
        });
        using RespClient client = node.Connect();
        SampleData.Write(client, 0, KeysBefore, ValueBytes);
        string ballast = disk.Fill();
        int acknowledged = WriteUntilRefused(client, KeysBefore);

        RespReply reply = command == "FLUSHALL"
            ? client.Call(command)
            : client.Call([command, .. Enumerable.Range(0, acknowledged).Select(SampleData.Key)]);

        Assert.IsFalse(reply.IsError, reply.TextOrNull);
        Assert.AreEqual(0, client.Call("DBSIZE").Integer);
        File.Delete(ballast);
        await RecoversAsync(
            node, writer => !Set(writer, acknowledged).IsError, reader => Assert.AreEqual(1, reader.Call("DBSIZE").Integer));
        node.Kill();
        await node.RestartAsync();
        using RespClient again = node.Connect();
        Assert.AreEqual(1, again.Call("DBSIZE").Integer);
    }

    /// <summary>The store alone fills the disk, with a few large files or many small ones.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(KeysAtMost)]
    [DataRow(40)]
    public async Task FullOfItsOwnData_KeysDeleted_TakesWritesAgain(int keysInFile)
    {
        const int Left = 10;
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(Uncompressed(disk, ports));
        using (RespClient client = node.Connect())
        {
            int acknowledged = await FillAsync(client, keysInFile, number => Set(client, number));
            string[] deleted = [.. Enumerable.Range(Left, acknowledged - Left).Select(SampleData.Key)];
            await RemoveAsync(client, ["DEL", .. deleted]);
        }

        // More than the segment of the journal can have left.
        string large = new('x', 9_000_000);
        await RecoversAsync(node, writer => !writer.Call("SET", "new", large).IsError && !writer.Call("SAVE").IsError, reader =>
        {
            SampleData.AssertAllThere(reader, 0, Left, ValueBytes);
            Assert.AreEqual(Left + 1, reader.Call("DBSIZE").Integer);
        });
        Assert.IsFalse(node.HasExited);
    }

    /// <summary>The other program keeps all that it got, and takes more after the node has stored its last writes.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("tmpfs", "DEL")]
    [DataRow("tmpfs", "FLUSHALL")]
    [DataRow("tmpfs", "expiry")]
    [DataRow("ext4", "DEL")]
    public async Task FilledByAnotherProgram_KeysRemoved_TakesWritesAgain(string fileSystem, string removal)
    {
        const int Keys = 1000;
        const int OneKeptIn = 4;
        using var ports = new ReservedPorts();
        using MemoryDisk? memory = fileSystem == "tmpfs" ? new MemoryDisk(2 * DiskMegabytes) : null;
        using LoopDisk? loop = memory is null ? new LoopDisk(2 * DiskMegabytes, fileSystem) : null;
        string disk = memory?.Path ?? loop!.Path;
        using NodeProcess node = await NodeProcess.StartAsync(Uncompressed(disk, ports));
        using RespClient client = node.Connect();
        client.Call("DEBUG", "SET-ACTIVE-EXPIRE", "0");
        int[] kept = removal == "FLUSHALL" ? [] : [.. Enumerable.Range(0, Keys).Where(static number => number % OneKeptIn == 0)];
        RespReply Write(int number) => removal == "expiry" && !kept.Contains(number)
            ? client.Call("SET", SampleData.Key(number), SampleData.Value(number, ValueBytes), "EX", "5")
            : Set(client, number);
        int written = Enumerable.Range(0, Keys).Count(number => !Write(number).IsError);
        Assert.AreEqual(Keys, written);
        for (int round = 0; round < 2; round++)
        {
            await Eventually.HoldsAsync("all is stored", () => !client.Call("SAVE").IsError);
            await FillBesideBallastAsync(client, Path.Combine(disk, $"other{round}"));
            written += Enumerable.Range(written, KeysAtMost).TakeWhile(number => !Write(number).IsError).Count();
        }

        await RemoveAsync(client, removal switch
        {
            "DEL" => ["DEL", .. Enumerable.Range(0, written).Except(kept).Select(SampleData.Key)],
            "expiry" => ["DEBUG", "SET-ACTIVE-EXPIRE", "1"],
            _ => [removal],
        });

        await Eventually.HoldsAsync("the space is back", TimeSpan.FromMinutes(2), () =>
            new DirectoryInfo(Path.Combine(disk, "data")).EnumerateFiles("*", SearchOption.AllDirectories)
                .Sum(static file => file is { Extension: ".sst" or ".run", Exists: true } ? file.Length : 0) < Keys * ValueBytes / 3);
        await RecoversAsync(node, writer => !Set(writer, Keys).IsError && !writer.Call("SAVE").IsError, reader =>
            Array.ForEach(kept, number => SampleData.AssertAllThere(reader, number, 1, ValueBytes)));
    }

    /// <summary>Each <c>SAVE</c> makes a file. At 36, RocksDB would stop all writes, including the deletes that could make room.
    /// A flush that fails beside the compaction must not restart the node.</summary>
    [TestMethod]
    public async Task NoRoomToCompact_StillTakesCheckpoints()
    {
        const int Keys = 700;
        const int BallastBytes = 62 * 1024 * 1024;
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        NodeSettings settings = Uncompressed(disk, ports);
        using NodeProcess node = await NodeProcess.StartAsync(settings with
        {
            // Otherwise the node may keep the room to compact.
            Environment = new Dictionary<string, string>(settings.Environment) { ["MAREKVS_BALLAST"] = "false" },
        });
        using RespClient client = node.Connect();
        SampleData.Write(client, 0, Keys, ValueBytes);
        Assert.IsFalse(client.Call("SAVE").IsError);

        // Of a fixed size, since a running compaction makes the free space look smaller.
        await Eventually.HoldsAsync("the ballast fits", () =>
        {
            try
            {
                File.WriteAllBytes(disk.File("ballast"), new byte[BallastBytes]);
                return true;
            }
            catch (IOException)
            {
                File.Delete(disk.File("ballast"));
                return false;
            }
        });

        for (int file = 0; file < 40; file++)
        {
            await Eventually.HoldsAsync($"checkpoint {file}", () => !client.Call("DEL", SampleData.Key(file)).IsError && !client.Call("SAVE").IsError);
        }
    }

    /// <summary>The live keys take more than is free. The connection lasts, so the node has not restarted.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(100)]
    [DataRow(2)]
    public async Task FullOfItsOwnData_KeysExpire_TakesWritesAgain(int oneKeptIn)
    {
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(Uncompressed(disk, ports));
        using RespClient client = node.Connect();
        Assert.AreEqual("+OK", SampleData.Answer(client.Call("DEBUG", "SET-ACTIVE-EXPIRE", "0")));
        int written = await FillAsync(client, keysInFile: 25, number => number % oneKeptIn == 0
            ? Set(client, number)
            : client.Call("SET", SampleData.Key(number), SampleData.Value(number, ValueBytes), "EX", "5"));
        int[] kept = [.. Enumerable.Range(0, written).Where(number => number % oneKeptIn == 0)];

        client.Call("DEBUG", "SET-ACTIVE-EXPIRE", "1");

        await Eventually.HoldsAsync("the space is back", TimeSpan.FromMinutes(2), () =>
            UsedBytes(disk) < ((long)kept.Length * ValueBytes) + (DiskMegabytes * 1024 * 1024 / 4));
        await Eventually.HoldsAsync("writes are taken again", () => !Set(client, written).IsError);
        Array.ForEach(kept, number => SampleData.AssertAllThere(client, number, 1, ValueBytes));
    }

    /// <summary>One collection fills the disk, and is larger than the memory for keys.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("RPUSH big {1}", "LTRIM big 0 9", "LLEN big")]
    [DataRow("RPUSH big {1}", "RPOP big {2}", "LLEN big")]
    [DataRow("HSET big {0} {1}", "HDEL big {3}", "HLEN big")]
    [DataRow("XADD big * field {1}", "XTRIM big MAXLEN 10", "XLEN big")]
    public async Task FullOfItsOwnData_ElementsRemoved_TakesWritesAgain(string add, string remove, string count)
    {
        const int Left = 10;
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        NodeSettings settings = Uncompressed(disk, ports);
        using NodeProcess node = await NodeProcess.StartAsync(settings with
        {
            Environment = new Dictionary<string, string>(settings.Environment) { ["MAREKVS_MEMORY_MAX"] = "64mb" },
        });
        using (RespClient client = node.Connect())
        {
            int written = await FillAsync(client, keysInFile: 100, number => client.Call([.. add.Split(' ').Select(word =>
                word == "{0}" ? SampleData.Key(number) : word == "{1}" ? SampleData.Value(number, ValueBytes) : word)]));
            string fields = string.Join(' ', Enumerable.Range(Left, written - Left).Select(SampleData.Key));

            await RemoveAsync(client, string.Format(CultureInfo.InvariantCulture, remove, "", "", written - Left, fields).Split(' '));
        }

        await Eventually.HoldsAsync("the space is back", TimeSpan.FromMinutes(2), () => UsedBytes(disk) < DiskMegabytes * 1024 * 1024 / 4);
        await RecoversAsync(node, writer => !Set(writer, 0).IsError, reader => Assert.AreEqual(Left, reader.Call(count.Split(' ')).Integer));
    }

    [TestMethod]
    public async Task FullDisk_TakesATransactionThatOnlyRemoves()
    {
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(Uncompressed(disk, ports));
        using RespClient client = node.Connect();
        client.Call("RPUSH", "list", "a", "b");
        client.Call("SET", "string", "a");
        disk.Fill();
        WriteUntilRefused(client, from: 0);

        string[] commands = ["MULTI", "LPOP list", "DEL string", "EXEC", "MULTI", "LPOP list", "SET string b", "EXEC"];
        RespReply[] replies = [.. commands.Select(command => client.Call(command.Split(' ')))];

        Assert.IsFalse(replies[3].IsError, replies[3].TextOrNull);
        Assert.StartsWith("EXECABORT ", replies[7].Text);
        Assert.AreEqual(1, client.Call("LLEN", "list").Integer);
        Assert.AreEqual(0, client.Call("EXISTS", "string").Integer);
    }

    /// <summary>Each deleted page is also written to the log, which then exceeds the free space.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task LiteDb_WithALongLogOfDeletes_MovesItIntoItsFile()
    {
        const int Keys = 650;
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(Uncompressed(disk, ports) with
        {
            Storage = "litedb",
            Environment = new Dictionary<string, string> { ["MAREKVS_SEGMENT"] = "8mb" },
        });
        using RespClient client = node.Connect();
        for (int from = 0; from < Keys; from += 50)
        {
            SampleData.Write(client, from, 50, ValueBytes);
            Assert.IsFalse(client.Call("SAVE").IsError);
        }

        Assert.AreEqual(Keys, client.Call(["DEL", .. Enumerable.Range(0, Keys).Select(SampleData.Key)]).Integer);

        await RecoversAsync(
            node, writer => !Set(writer, 0).IsError && !writer.Call("SAVE").IsError, reader => SampleData.AssertAllThere(reader, 0, 1, ValueBytes));
    }

    /// <summary>The disk holds three segments of the usual size, and the journal goes through more.</summary>
    [TestMethod]
    public async Task SmallDisk_WithFewKeysWrittenAndDeleted_NeverRefuses()
    {
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(
            new NodeSettings { DataDirectory = Directory.CreateDirectory(disk.File("data")).FullName });
        using RespClient client = node.Connect();

        for (int written = 0; written < DiskMegabytes * 1024 * 1024; written += KeysBefore * ValueBytes)
        {
            SampleData.Write(client, 0, KeysBefore, ValueBytes);
            Assert.AreEqual(KeysBefore, client.Call(["DEL", .. Enumerable.Range(0, KeysBefore).Select(SampleData.Key)]).Integer);
            Assert.IsFalse(client.Call("SAVE").IsError);
        }
    }

    /// <summary>Less than a write buffer is freed. The journal has room all the time.</summary>
    [TestMethod]
    public async Task StoreAloneFoundNoRoom_KeysDeleted_SavesAgain()
    {
        const int Keys = 200;
        const int BytesFreed = 24 * 1024 * 1024;
        using var ports = new ReservedPorts();
        using var disk = new MemoryDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = Directory.CreateDirectory(disk.File("data")).FullName,
            RespAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports.Next()}"),
            Environment = new Dictionary<string, string> { ["MAREKVS_SEGMENT"] = "8mb", ["MAREKVS_CHECKPOINT_SECONDS"] = "3600" },
        });
        using (RespClient client = node.Connect())
        {
            SampleData.Write(client, 0, Keys / 2, ValueBytes);
            Assert.IsFalse(client.Call("SAVE").IsError);
            SampleData.Write(client, Keys / 2, Keys / 2, valueBytes: 100);
            await Eventually.HoldsAsync("a segment is ready", () =>
                Directory.EnumerateFiles(disk.Path, "*.prepared", SearchOption.AllDirectories).Any());
            using (FileStream ballast = File.OpenWrite(disk.Fill()))
            {
                Assert.IsTrue(client.Call("SAVE").IsError);
                ballast.SetLength(ballast.Length - BytesFreed);
            }

            Assert.AreEqual(1, client.Call("DEL", SampleData.Key(0)).Integer);
        }

        await RecoversAsync(
            node, writer => !writer.Call("SAVE").IsError, reader => Assert.AreEqual(Keys - 1, reader.Call("DBSIZE").Integer));
    }

    private static NodeSettings Uncompressed(MemoryDisk disk, ReservedPorts ports) => Uncompressed(disk.Path, ports);

    private static NodeSettings Uncompressed(string disk, ReservedPorts ports) => new()
    {
        DataDirectory = Directory.CreateDirectory(Path.Combine(disk, "data")).FullName,
        RespAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports.Next()}"),
        Environment = new Dictionary<string, string>
        {
            ["MAREKVS_SEGMENT"] = "8mb",
            ["MAREKVS_CHECKPOINT_SECONDS"] = "1",
            ["MAREKVS_STORAGE_COMPRESSION"] = "none",
            ["MAREKVS_ENABLE_DEBUG_COMMAND"] = "yes",
        },
    };

    private static long UsedBytes(MemoryDisk disk) => (DiskMegabytes * 1024L * 1024) - new DriveInfo(disk.Path).AvailableFreeSpace;

    /// <summary>Writes until the node's own data leaves no room: a write is refused just after a checkpoint. Whether the store
    /// fails as well depends on when it compacts.</summary>
    /// <returns>How many writes were acknowledged.</returns>
    private static async Task<int> FillAsync(RespClient client, int keysInFile, Func<int, RespReply> write)
    {
        int next = 0;
        await Eventually.HoldsAsync("the disk is full", 5 * Eventually.Patience, () =>
        {
            client.Call("SAVE");
            int first = next;
            while (next < first + keysInFile && !write(next).IsError)
            {
                next++;
            }

            // A running compaction causes refusals much earlier.
            return next == first && (long)next * ValueBytes > DiskMegabytes * 1024 * 1024 * 3 / 5;
        });
        return next;
    }

    /// <summary>Takes all the free space, at a moment when the node has not released its ballast for a compaction.</summary>
    private static Task FillBesideBallastAsync(RespClient client, string path)
    {
        const long BallastBytesMin = 28_000_000;
        const string Field = "journal_ballast_bytes:";
        bool IsHeld() => client.Call("INFO", "persistence").Text.Split("\r\n").Any(static line =>
            line.StartsWith(Field, StringComparison.Ordinal) && long.Parse(line[Field.Length..], CultureInfo.InvariantCulture) >= BallastBytesMin);
        return Eventually.HoldsAsync("the disk is full beside the ballast", () =>
        {
            File.Delete(path);
            return IsHeld() && File.Exists(MemoryDisk.Fill(path)) && IsHeld();
        });
    }

    /// <summary>A compaction that runs out of space holds the whole disk for a second, and even a removal can be refused then.</summary>
    private static Task RemoveAsync(RespClient client, string[] command) =>
        Eventually.HoldsAsync($"{command[0]} is accepted", () => !client.Call(command).IsError);

    /// <summary>Waits until a write is taken, and checks the data then.</summary>
    private static Task RecoversAsync(NodeProcess node, Func<RespClient, bool> write, Action<RespClient> check) =>
        Reconnecting.HoldsAsync("writes are taken again", Eventually.Patience, node, write, check);

    /// <returns>How many keys, counted from 0, are acknowledged.</returns>
    private static int WriteUntilRefused(RespClient client, int from)
    {
        for (int number = from; number < KeysAtMost; number++)
        {
            RespReply reply = Set(client, number);
            if (reply.IsError)
            {
                Assert.StartsWith("MISCONF ", reply.Text);
                return number;
            }
        }

        Assert.Fail("the disk took everything");
        return 0;
    }

    private static RespReply Set(RespClient client, int number) =>
        client.Call("SET", SampleData.Key(number), SampleData.Value(number, ValueBytes));
}
