using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Copies each collection that a standalone node has renamed onto itself, which gives it new dots and the digest of its
/// name. Otherwise peers would compute another digest, and those that have applied the old dots would take its elements for
/// deleted.</summary>
internal static class MovedKeyRewriter
{
    /// <param name="services">The keyspace.</param>
    /// <param name="store">Has all changes.</param>
    /// <param name="worker">The thread.</param>
    /// <exception cref="IOException">A copy was refused.</exception>
    public static void Run(BuildServices services, IStore store, Worker worker)
    {
        foreach (byte[] stored in FindMoved(store))
        {
            // As for a master, nothing expires: the node may be following one.
            var reservation = new Reservation([StoredName.ForClients(stored).ToArray()]);
            var steps = new KeySteps(services, worker, new CallTicket { Reservation = reservation, IsOfMaster = true });
            var call = new BuildCall(services, steps, services.Data.Databases.Spaces, new Random(0));
            services.Data.Reservations.TryAdd(reservation);
            try
            {
                Key key = call.OpenStored(stored);
                key.Replace().CopyFrom(key);
                call.Result!.Commit(static _ => { });
            }
            catch (StepRefusedException e)
            {
                throw new IOException($"A renamed collection could not be rewritten for the cluster: {e.Message}", e);
            }
            finally
            {
                call.Result?.End();
                services.Data.Reservations.Remove(reservation);
            }
        }
    }

    private static List<byte[]> FindMoved(IStore store)
    {
        List<byte[]> names = [];
        using IStoreScan heads = store.Scan([StorageKeys.Heads], [StorageKeys.Heads + 1]);
        while (heads.MoveNext())
        {
            if (HeadRow.Read(heads.Value) is { ObjectId: not 0, TypeOrder: not null } head && CollectionRow.Read(head.Summary).DigestSeed != 0)
            {
                names.Add(StorageKeys.NameIn(heads.Key).ToArray());
            }
        }

        return names;
    }
}
