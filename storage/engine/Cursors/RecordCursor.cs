using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Walks elements of one kind: a module sees those that readers see, the engine may look at all.</summary>
/// <param name="call">The call whose clock decides what is seen.</param>
/// <param name="kind">The elements' kind, or null for derived records of the engine's own.</param>
internal abstract class RecordCursor(ICursorContext call, RecordKind? kind) : ElementCursor
{
    public override ReadOnlySpan<byte> Element => ElementSuffix.NameIn(Kind, Suffix);

    /// <summary>The call whose clock decides what is seen.</summary>
    protected ICursorContext Call => call;

    /// <summary>Whether readers see the current record.</summary>
    public virtual bool IsSeen => call.IsSeen(State);

    /// <summary>Whether it counts, within its own deadline or not.</summary>
    protected virtual bool IsVisible => State.IsVisible;

    /// <summary>The elements' kind.</summary>
    protected RecordKind? Kind { get; set; } = kind;

    public override ulong Position => ElementSuffix.HashIn(Suffix);

    public override ElementValue Value => State.ToValue();

    /// <summary>Tag and name of the current element.</summary>
    public abstract byte[] Suffix { get; }

    /// <summary>The same, to be read at once.</summary>
    public virtual ReadOnlySpan<byte> SuffixBytes => Suffix;

    /// <summary>The current record.</summary>
    public abstract ref readonly RecordState State { get; }

    /// <summary>Gets over a removal of the current record.</summary>
    /// <param name="removed">Its suffix.</param>
    public abstract void Resume(ReadOnlySpan<byte> removed);

    /// <summary>Goes to the next record, whether or not readers see it.</summary>
    public abstract bool Step();

    /// <summary>As <see cref="Step"/>, but may skip records that are not visible.</summary>
    protected virtual bool StepOverTombstones() => Step();

    public override bool MoveNext()
    {
        while (StepOverTombstones())
        {
            if (IsSeen)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Goes to the next record that counts: visible, within its own deadline or not.</summary>
    public bool StepCounted()
    {
        while (StepOverTombstones())
        {
            if (IsVisible)
            {
                return true;
            }
        }

        return false;
    }
}
