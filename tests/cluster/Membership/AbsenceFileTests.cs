using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Cluster.Tests.Membership;

/// <summary>A stored contact is never older than a connection.</summary>
[TestClass]
public sealed class AbsenceFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = TemporaryDirectory.InMemory();
    private readonly Dictionary<ushort, Stamp> _absent = new() { [3] = new Stamp(77) };

    [TestMethod]
    public void Contact_IsKeptUntilThatMemberConnects()
    {
        Open().Save(_absent, connections: 0);
        AbsenceFile file = Open();
        Assert.AreEqual(_absent.Single(), file.Load(isCurrent: true).Single());

        file.NoteConnection(2);
        Assert.HasCount(1, Open().Load(isCurrent: true));
        file.NoteConnection(3);
        Assert.IsEmpty(Open().Load(isCurrent: true));
    }

    [TestMethod]
    public void Contact_ThatWasReadBeforeAConnection_IsNotStored()
    {
        AbsenceFile file = Open();
        file.NoteConnection(3);
        file.Save(_absent, connections: 0);

        Assert.IsEmpty(Open().Load(isCurrent: true));
    }

    [TestMethod]
    public void File_OfABackup_IsDiscarded()
    {
        Open().Save(_absent, connections: 0);

        Assert.IsEmpty(Open().Load(isCurrent: false));
        Assert.IsEmpty(Open().Load(isCurrent: true));
    }

    public void Dispose() => _directory.Dispose();

    private AbsenceFile Open() => new(_directory.Path, new Complaints(TimeProvider.System, NullLogger.Instance));
}
