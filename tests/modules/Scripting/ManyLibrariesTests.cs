using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Scripts;
using Marekvs.Modules.Scripting;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Modules.Tests.Scripting;

/// <summary>The catalog of functions is updated incrementally.</summary>
[TestClass]
public sealed class ManyLibrariesTests : IAsyncDisposable
{
    private readonly PeerMap _map = new();
    private readonly KeyspaceRunner _node;
    private string _replicated = "";

    public ManyLibrariesTests()
    {
        var nested = new NestedCommandRunner();
        var status = new ScriptStatus { Propagate = commands => _replicated = Encoding.Latin1.GetString(commands.End()) };
        _node = new KeyspaceRunner(
            nested, new ScriptingModule(nested, status, _map, new NoPeers(), new FakeTimeProvider(), NullLogger<ScriptingModule>.Instance));
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Load_CostsTheSame_BesideManyLibraries(bool isFromPeer)
    {
        long[] allocated = new long[500];
        for (int i = 0; i < allocated.Length; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Load($"l{i}", $"f{i}", isFromPeer);
            allocated[i] = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Assert.IsLessThan(10_000, allocated.AsSpan(^10..).Min() - allocated.AsSpan(..10).Min());
        Assert.IsLessThan(200, _replicated.Length);
        Assert.AreEqual(Resp.Bulk("l250"), _node.Run("FCALL f250 0"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Replace_ThatDropsAFunction_FreesItsName(bool isFromPeer)
    {
        Load("a", "f", isFromPeer);
        Load("a", "g", isFromPeer);
        Assert.EndsWith("FLUSH\r\n", _replicated);
        Assert.AreEqual("-ERR Function not found\r\n", _node.Run("FCALL f 0"));
        Load("b", "f", isFromPeer);
        Assert.AreEqual(Resp.Bulk("b"), _node.Run("FCALL f 0"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void ShadowedLibrary_ReturnsWhenTheConflictEnds(bool isFromPeer)
    {
        Load("b", "f", isFromPeer: false);
        Load("a", "f", isFromPeer: true);
        Assert.AreEqual(Resp.Bulk("a"), _node.Run("FCALL f 0"));
        Load("a", "g", isFromPeer);
        Assert.AreEqual(Resp.Bulk("b"), _node.Run("FCALL f 0"));
    }

    private void Load(string library, string function, bool isFromPeer)
    {
        string code = $"#!lua name={library}\nredis.register_function('{function}', function() return '{library}' end)";
        if (isFromPeer)
        {
            _map.Receive(Encoding.ASCII.GetBytes(library), Encoding.ASCII.GetBytes(code));
        }
        else
        {
            Assert.AreEqual(Resp.Bulk(library), _node.Connection.RunArguments("FUNCTION", "LOAD", "REPLACE", code));
        }
    }

    /// <summary>A map that copies nothing, so that only the catalog's allocations are counted.</summary>
    private sealed class PeerMap : ISharedMaps, ISharedMap
    {
        private readonly Dictionary<byte[], byte[]> _entries = new(BytesComparer.Instance);
        private Action<IReadOnlyCollection<byte[]>?>? _changed;

        public IReadOnlyDictionary<byte[], byte[]> Entries => _entries;

        public ISharedMap Open(string name) => this;

        public void Receive(byte[] key, byte[] value)
        {
            _entries[key] = value;
            _changed!([key]);
        }

        public Task Change(IReadOnlyDictionary<byte[], byte[]?> changes)
        {
            _entries[changes.Keys.Single()] = changes.Values.Single()!;
            return Task.CompletedTask;
        }

        public Task Replace(IReadOnlyDictionary<byte[], byte[]> entries) => throw new NotSupportedException();

        public void OnChange(Action changed) => _changed = _ => changed();

        public void OnKeysChange(Action<IReadOnlyCollection<byte[]>?> changed) => _changed = changed;
    }
}
