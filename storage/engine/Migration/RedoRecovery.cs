using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Completes a command that a node of format 3 has committed to a <see cref="RedoFile"/>, one frame per journal entry.
/// Until then, all calls on its keys wait. Applying a file twice gives the same result.</summary>
internal sealed class RedoRecovery(BuildServices services, JournalLog journal, RedoFile file) : IDisposable
{
    private readonly Reservation _reservation =
        new(file.Keys.Select(static key => StoredName.ForClients(key).ToArray())) { ExcludesReaders = true };

    // The write that later parts of a long value belong to, and whether a key has expired before it was prolonged.
    private Dot _lastPut;
    private bool _restores;

    /// <summary>Reserves the keys of the committed files in a directory, and deletes the others.</summary>
    /// <exception cref="JournalException">A file is damaged.</exception>
    public static List<RedoRecovery> Open(BuildServices services, JournalLog journal, string directory)
    {
        Array.ForEach(Directory.GetFiles(directory, "*" + RedoFile.DraftExtension), File.Delete);
        List<RedoRecovery> all = [];
        foreach (string path in Directory.GetFiles(directory, "*" + RedoFile.Extension).Order(StringComparer.Ordinal))
        {
            all.Add(new RedoRecovery(services, journal, RedoFile.Open(path)));
            Invariant.That(services.Data.Reservations.TryAdd(all[^1]._reservation) is null, "committed commands have no key in common");
        }

        return all;
    }

    public void Run(Worker worker)
    {
        using RedoFile open = file;
        var ticket = new CallTicket { Reservation = _reservation, IsOfMaster = services.Context.HasMaster };
        var steps = new KeySteps(services, worker, ticket);
        for (bool hasFailed = false; ; worker.Delay())
        {
            try
            {
                if (services.Context.Cluster.IsServing())
                {
                    ApplyAll(steps);
                    journal.Sync();
                    file.Remove();
                    services.Data.Reservations.Remove(_reservation);
                    return;
                }
            }
            catch (Exception e) when (e is StepRefusedException or StorageException or IOException or OutOfMemoryException)
            {
                if (!hasFailed)
                {
                    services.Logger.LogError(e, "An interrupted command could not be completed, and will be retried. Until then its keys wait.");
                }

                hasFailed = true;
            }
        }
    }

    public void Dispose() => file.Dispose();

    /// <summary>Deletes a key, unless a peer has changed it since the command observed it.</summary>
    private static bool TryDelete(ReadOnlySpan<byte> digest, EngineCall call, Key key)
    {
        bool isUnchanged = digest.IsEmpty || !key.Exists || call.DigestOf(key) == BinaryPrimitives.ReadUInt64LittleEndian(digest);
        if (isUnchanged)
        {
            key.Delete();
        }

        return isUnchanged;
    }

    private void ApplyAll(KeySteps steps)
    {
        long afterDelete = file.FirstFrame;
        foreach (RedoFrame frame in file.Frames(file.FirstFrame).Where(frame => !file.IsDeleted(frame.Key)))
        {
            if (frame.Kind == RedoFrameKind.Delete)
            {
                Delete(steps, frame, afterDelete);
                afterDelete = frame.End;
            }
            else if (frame.Kind != RedoFrameKind.Observed && (frame.Kind != RedoFrameKind.Restore || _restores))
            {
                Apply(steps, frame);
            }
        }
    }

    /// <summary>The records that a delete has observed lie between it and the delete before it.</summary>
    private void Delete(KeySteps steps, RedoFrame delete, long from)
    {
        bool isDeleted = false;
        steps.Write([file.Keys[delete.Key]], (call, key) => isDeleted = TryDelete(delete.Content, call, key), file.FreesSpace);
        foreach (RedoFrame frame in file.Frames(from).TakeWhile(frame => !isDeleted && frame.End < delete.End))
        {
            if (frame.Kind == RedoFrameKind.Observed && frame.Key == delete.Key)
            {
                Apply(steps, frame);
            }
        }
    }

    private void Apply(KeySteps steps, RedoFrame frame)
    {
        for (bool isDone = false; !isDone;)
        {
            steps.Write([file.Keys[frame.Key]], (call, key) => isDone = Apply(frame, call, key), file.FreesSpace);
        }
    }

    private bool Apply(RedoFrame frame, EngineCall call, Key key)
    {
        if (frame.Kind == RedoFrameKind.Range)
        {
            return RedoRange.Apply(frame.Content, call, key, services.BatchBytes);
        }

        if (frame.Kind == RedoFrameKind.Prolong)
        {
            var deadlines = new RecordReader(frame.Content);
            _restores = call.EndsAtOnce(deadlines.ReadInt64());
            RedoOperations.SetKeyDeadline(call, key, deadlines.ReadInt64());
        }
        else
        {
            RedoOperations.Apply(frame.Content, call, key, ref _lastPut);
        }

        return true;
    }
}
