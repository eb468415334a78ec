using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Finds the changed elements of a <see cref="IChangeSubscriber.FollowedKind"/> in the undo steps of a change.</summary>
internal static class ElementNotices
{
    /// <summary>Records a change; its shards are locked.</summary>
    public static void Note(ChangeSubscriptions subscriptions, CallEffects effects, ChangeCauses causes)
    {
        foreach (ChangeSubscription subscription in subscriptions.ElementFollowers)
        {
            foreach (KeyEntry entry in CollectionsMarshal.AsSpan(effects.Touched))
            {
                if (entry.Elements is not null && subscription.Concerns(entry))
                {
                    Note(subscriptions, subscription, effects, causes);
                    break;
                }
            }
        }
    }

    /// <summary>Adds what a running call has changed of a key.</summary>
    /// <returns>False if that may be any element.</returns>
    public static bool TryAddUncommitted(EngineCall call, KeyEntry entry, RecordKind kind, HashSet<byte[]> names)
    {
        CallEffects effects = call.Effects;
        for (int i = 0; entry.IsTouched && i < effects.Steps.Count; i++)
        {
            ref readonly UndoStep step = ref effects.Steps[i];
            if (step.Entry == entry && step.Kind is UndoKind.Emptied or UndoKind.Filled)
            {
                return false;
            }

            if (step.Entry == entry && IsElementOf(kind, effects, step))
            {
                names.Add(ElementSuffix.NameIn(kind, effects.SuffixOf(step)).ToArray());
            }
        }

        return !call.Flushes.HasAny && !effects.Swaps.Exists(swap => swap.Source == entry || swap.Destination == entry);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Note(ChangeSubscriptions subscriptions, ChangeSubscription subscription, CallEffects effects, ChangeCauses causes)
    {
        RecordKind kind = subscription.Kind!;
        SliceFeed? sliceOf(KeyEntry entry) => !entry.IsHidden && subscriptions.IsFollowed(entry.Partition) && subscription.Follows(entry.NameSpan) && subscription.Concerns(entry)
            ? subscription.SliceOf(StoredName.SpaceOf(entry.Name), entry.Partition)
            : null;

        // Any change may hide or reveal the key.
        foreach (KeyEntry entry in effects.Touched)
        {
            if (entry.Elements?.CountOf(kind.Tag) > 0)
            {
                sliceOf(entry)?.NoteElement(entry.Name, causes, hasElement: false, element: default);
            }
        }

        foreach ((KeyEntry source, KeyEntry destination, _) in effects.Swaps)
        {
            sliceOf(source)?.Note(source.Name, causes);
            sliceOf(destination)?.Note(destination.Name, causes);
        }

        for (int i = 0; i < effects.Steps.Count; i++)
        {
            ref readonly UndoStep step = ref effects.Steps[i];
            if (IsElementOf(kind, effects, step))
            {
                sliceOf(step.Entry)?.NoteElement(step.Entry.Name, causes, hasElement: true, ElementSuffix.NameIn(kind, effects.SuffixOf(step)));
            }
            else if (step.Kind == UndoKind.Emptied ? step.Content!.Visible.Of(kind.Tag) > 0 : step.Kind == UndoKind.Filled && step.Entry.Elements?.CountOf(kind.Tag) > 0)
            {
                sliceOf(step.Entry)?.Note(step.Entry.Name, causes);
            }
        }
    }

    private static bool IsElementOf(RecordKind kind, CallEffects effects, in UndoStep step) =>
        step.Kind is UndoKind.Element or UndoKind.OverwrittenElement && effects.SuffixOf(step)[0] == kind.Tag;
}
