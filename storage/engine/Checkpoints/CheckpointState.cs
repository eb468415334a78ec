using System.Globalization;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Journal;

namespace Marekvs.Storage.Engine.Checkpoints;

/// <summary>
/// What a checkpoint says of the node, under the meta key "state", written in one batch with the watermark.
/// <code>
/// version u32 = 6 to 13 | journal identity 16 | origin u32 | hash seed u64 | closed in good order u8
/// | what it has applied and what it knows of others (see ReplicationState)
/// </code>
/// The applied vectors cover what lies before the watermark in the journal; records in the store may be newer, which
/// replaying the journal does not mind.
/// </summary>
internal sealed record CheckpointState(
    Guid Identity, Origin Origin, ulong HashSeed, bool IsClean, byte[] Replication)
{
    private const uint Version = 6;

    /// <summary>Format 3 with paged values. It differs only in that older programs refuse it.</summary>
    private const uint PagedVersion = 7;

    /// <summary>The same with paged values that were renamed.</summary>
    private const uint MovedVersion = 8;

    /// <summary>The same with keys that were renamed in a cluster.</summary>
    private const uint RestampVersion = 9;

    /// <summary>The same with values that repair was bringing in parts.</summary>
    private const uint IncomingVersion = 10;

    /// <summary>The same with counter resets in rows of their own.</summary>
    private const uint ResetVersion = 11;

    /// <summary>The same with counters that were renamed in a cluster.</summary>
    private const uint CounterRestampVersion = 12;

    /// <summary>The same with pending deletes in rows of their own.</summary>
    private const uint StoredClearVersion = 13;

    /// <summary>Versions 4, 5 and 6 are data formats 1, 2 and 3.</summary>
    private const uint FirstVersion = 4;

    /// <summary>Whether it was read from a store whose migration has not begun.</summary>
    public bool IsLegacy { get; private init; }

    /// <summary>See <see cref="Resident.ValuePageRows.AreInUse"/>.</summary>
    public bool HasPagedValues { get; init; }

    /// <summary>See <see cref="Resident.ValuePageRows.HaveMoved"/>.</summary>
    public bool HasMovedValues { get; init; }

    /// <summary>See <see cref="Resident.HeadMoves.HasRestamps"/>.</summary>
    public bool HasRestamps { get; init; }

    /// <summary>See <see cref="Resident.ValuePageRows.HadIncoming"/>.</summary>
    public bool HasIncomingValues { get; init; }

    /// <summary>See <see cref="Resident.StoredResets.AreInUse"/>.</summary>
    public bool HasStoredResets { get; init; }

    /// <summary>See <see cref="Resident.HeadMoves.HasRestampedCounters"/>.</summary>
    public bool HasRestampedCounters { get; init; }

    /// <summary>See <see cref="Causality.PendingClears.UsesStore"/>.</summary>
    public bool HasStoredClears { get; init; }

    public void Write(RecordWriter writer)
    {
        writer.Clear();
        writer.WriteUInt32(HasStoredClears ? StoredClearVersion : HasRestampedCounters ? CounterRestampVersion
            : HasStoredResets ? ResetVersion : HasIncomingValues ? IncomingVersion
            : HasRestamps ? RestampVersion : HasMovedValues ? MovedVersion : HasPagedValues ? PagedVersion : Version);
        Identity.TryWriteBytes(writer.Reserve(16));
        writer.WriteUInt32(Origin.Value);
        writer.WriteUInt64(HashSeed);
        writer.WriteByte(IsClean ? (byte)1 : (byte)0);
        writer.WriteBytes(Replication);
    }

    /// <exception cref="JournalException">The bytes are not a checkpoint state of this version.</exception>
    public static CheckpointState Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new RecordReader(bytes);
            uint version = reader.ReadUInt32();
            if (version is < FirstVersion or > StoredClearVersion)
            {
                throw new JournalException(
                    $"The store was written by format version {version}; this program reads version {StoredClearVersion}. Use the program that wrote it.");
            }

            var identity = new Guid(reader.ReadBytes(16));
            var origin = new Origin(reader.ReadUInt32());
            ulong seed = reader.ReadUInt64();
            bool isClean = reader.ReadByte() == 1;
            return new CheckpointState(identity, origin, seed, isClean, bytes[reader.Position..].ToArray())
            {
                IsLegacy = version < Version,
                HasPagedValues = version >= PagedVersion,
                HasMovedValues = version >= MovedVersion,
                HasRestamps = version >= RestampVersion,
                HasIncomingValues = version >= IncomingVersion,
                HasStoredResets = version >= ResetVersion,
                HasRestampedCounters = version >= CounterRestampVersion,
                HasStoredClears = version >= StoredClearVersion,
            };
        }
        catch (RecordFormatException e)
        {
            throw new JournalException(
                "The store's checkpoint state is damaged. Restore the data directory from a backup.", e);
        }
    }

    /// <summary>Refuses a store and a journal that are not of one data directory, or of which a part is missing.</summary>
    /// <exception cref="JournalException">What does not agree, and what to do.</exception>
    public static void CheckBelongsTogether(CheckpointState? state, IStore store, JournalLog journal, string directory)
    {
        if (state is not null && state.Identity != journal.Identity)
        {
            throw new JournalException(
                $"The journal in {directory} ({journal.Identity}) belongs to another data directory than the store " +
                $"({state.Identity}). Put the matching journal back; a foreign one would be applied to the wrong data.");
        }

        long watermark = (long)store.Watermark;
        if (watermark > journal.End)
        {
            throw new JournalException(string.Create(
                CultureInfo.InvariantCulture,
                $"The store has everything up to journal position {watermark}, but the journal in {directory} ends at {journal.End}: ") +
                "journal files are missing. Bring them back from a backup, or move the whole data directory away to start empty.");
        }

        if (journal.First > Math.Max(0, watermark))
        {
            throw new JournalException(string.Create(
                CultureInfo.InvariantCulture,
                $"The store needs the journal from position {watermark}, but the oldest file in {directory} begins at {journal.First}. ") +
                "The files of the store or the first journal files were deleted. Bring them back from a backup, or move the " +
                "whole data directory away to start empty.");
        }
    }
}
