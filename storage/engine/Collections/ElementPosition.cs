using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

internal sealed partial class ElementTree
{
    /// <summary>A place in the tree; valid until the tree changes. The default is "no element".</summary>
    internal readonly struct Position
    {
        // A leaf, the packed block, a bundle, or one with edits.
        private readonly object? _holder;
        private readonly int _at;

        public Position(ElementLeaf leaf, int at) => (_holder, _at) = (leaf, at);

        public Position(byte[] packed, int at) => (_holder, _at) = (packed, at);

        public Position(BundleReader bundle, int row) => (_holder, _at) = (bundle, row);

        public Position(EditedBundle edited, int row) => (_holder, _at) = (edited, row);

        public bool IsValid => _holder is not null && _at >= 0;

        /// <summary>Whether the element is in a block; then it is visible and has no deadline.</summary>
        public bool IsPacked => _holder is not ElementLeaf leaf || leaf.IsPacked(_at);

        /// <summary>Whether <see cref="Index"/> is a row of a bundle.</summary>
        public bool IsInBundle => _holder is BundleReader;

        /// <summary>Its leaf; null when the elements are one block.</summary>
        public ElementLeaf? Leaf => _holder as ElementLeaf;

        /// <summary>Which of its leaf it is, or where it begins in the one block. For one that was not found, the
        /// complement of where it would be.</summary>
        public int Index => _at;

        /// <summary>The element's suffix, to be kept.</summary>
        public byte[] Suffix => Leaf?.KeepSuffix(_at) ?? SuffixBytes.ToArray();

        /// <summary>The element's suffix, to be looked at; it outlasts changes of the tree.</summary>
        public ReadOnlySpan<byte> SuffixBytes =>
            _holder is ElementLeaf leaf ? leaf.SuffixAt(_at)
            : _holder is BundleReader bundle ? bundle.SuffixAt(_at)
            : _holder is EditedBundle edited ? edited[_at].SuffixBytes
            : PackedElements.SuffixAt(Packed, _at);

        public byte Tag => _holder is BundleReader bundle ? bundle.TagAt(_at) : _holder is EditedBundle edited ? edited[_at].Tag : SuffixBytes[0];

        /// <summary>The record of an element that is not packed, without the collection's <see cref="Restamp"/>.</summary>
        public RecordState Unpacked => Leaf!.UnpackedAt(_at);

        /// <summary>The element's record.</summary>
        public RecordState State => IsPacked ? PackedElements.WithCopy(ReadHead(out ReadOnlySpan<byte> payload), payload) : Restamped(Unpacked);

        public bool IsVisible => _holder is not ElementLeaf leaf || leaf.IsVisible(_at);

        /// <summary>Whether it only says that there is no such element.</summary>
        public bool IsEmpty => !IsVisible && Unpacked.IsEmpty;

        /// <summary>What else is known of the element. Setting it tells nobody that the element has changed, and is not possible for an
        /// unchanged row of a bundle.</summary>
        public ElementMarks Marks
        {
            get => _holder is ElementLeaf leaf ? leaf.MarksAt(_at)
                : _holder is BundleReader ? ElementMarks.Stored | ElementMarks.Used
                : _holder is EditedBundle edited ? edited[_at].Marks
                : PackedElements.MarksAt(Packed, _at);
            set
            {
                if (_holder is ElementLeaf leaf)
                {
                    leaf.MarksAt(_at) = value;
                }
                else
                {
                    PackedElements.SetMarks(Block, Place, value);
                }
            }
        }

        /// <summary>The block that a packed element lies in.</summary>
        public byte[] Block => _holder is ElementLeaf leaf ? leaf.Block : _holder is EditedBundle edited ? edited.Edits : Packed;

        /// <summary>Where it begins there.</summary>
        public int Place => _holder is ElementLeaf leaf ? leaf.PlaceOf(_at) : _holder is EditedBundle edited ? edited.PlaceOf(_at) : _at;

        private byte[] Packed => (byte[])_holder!;

        /// <summary>The element's name, for which a bundle need not compute the hash.</summary>
        public ReadOnlySpan<byte> NameOf(RecordKind? kind) =>
            _holder is BundleReader bundle ? bundle.NameAt(_at)
            : _holder is EditedBundle edited ? edited[_at].NameOf(kind)
            : ElementSuffix.NameIn(kind, SuffixBytes);

        public bool Has(ElementMarks mark) => (Marks & mark) != 0;

        /// <summary>What a reader is shown.</summary>
        public ElementValue ToValue()
        {
            ElementValue value = _holder is BundleReader bundle ? bundle.ValueAt(_at)
                : _holder is EditedBundle edited ? edited[_at].ToValue()
                : IsPacked ? PackedElements.ValueAt(Block, Place) : Unpacked.ToValue();
            return Leaf?.Restamp is { } restamp && restamp.Replaces(value.Dot)
                ? new ElementValue(value.Payload, value.HasCounter, value.CounterWorth, value.Deadline, restamp.Dot)
                : value;
        }

        /// <summary>The record of a packed element with an empty payload, and the payload in its place.</summary>
        public RecordState ReadHead(out ReadOnlySpan<byte> payload)
        {
            if (_holder is not BundleReader bundle)
            {
                return _holder is EditedBundle edited ? edited[_at].ReadHead(out payload) : Restamped(PackedElements.HeadAt(Block, Place, out payload));
            }

            payload = bundle.PayloadAt(_at);
            return bundle.HeadAt(_at);
        }

        /// <summary>See <see cref="RecordState.Inserted"/>.</summary>
        public Stamp Inserted =>
            _holder is BundleReader bundle ? bundle.InsertedAt(_at)
            : _holder is EditedBundle edited ? edited[_at].Inserted
            : Leaf?.Restamp is not null ? (IsPacked ? ReadHead(out _) : State).Inserted
            : IsPacked ? PackedElements.InsertedAt(Block, Place) : Unpacked.Inserted;

        /// <summary>The length of the suffix and the visible payload.</summary>
        public long Length => (long)SuffixBytes.Length + ToValue().Payload.Length;

        /// <summary>Writes a record into the place of the one of a packed element, if it fills that. The store has to
        /// be told of it.</summary>
        public bool TryOverwrite(in RecordState head, ReadOnlySpan<byte> payload)
        {
            bool isOverwritten = _holder is ElementLeaf or byte[] && PackedElements.TryOverwrite(Leaf?.Open() ?? Packed, Place, head, payload);
            if (isOverwritten)
            {
                Marks |= ElementMarks.Written | ElementMarks.Used;
                MarkDirty();
            }

            return isOverwritten;
        }

        /// <summary>Notes that the store has to be told of the element.</summary>
        public void MarkDirty()
        {
            Marks |= ElementMarks.Dirty;
            Leaf?.Mark(_at, Marks);
        }

        public Position Next()
        {
            if (_holder is ElementLeaf leaf)
            {
                return new Position(leaf, _at + 1).Settle();
            }

            if (_holder is BundleReader bundle)
            {
                return _at + 1 < bundle.Count ? new Position(bundle, _at + 1) : default;
            }

            if (_holder is EditedBundle edited)
            {
                return _at + 1 < edited.Count ? new Position(edited, _at + 1) : default;
            }

            int next = PackedElements.Next(Packed, _at);
            return next < Packed.Length ? new Position(Packed, next) : default;
        }

        public Position Previous()
        {
            if (_holder is BundleReader bundle)
            {
                return _at > 0 ? new Position(bundle, _at - 1) : default;
            }

            if (_holder is EditedBundle edited)
            {
                return _at > 0 ? new Position(edited, _at - 1) : default;
            }

            if (_holder is not ElementLeaf leaf)
            {
                int before = PackedElements.Previous(Packed, _at);
                return before < 0 ? default : new Position(Packed, before);
            }

            if (_at > 0)
            {
                return new Position(leaf, _at - 1);
            }

            return leaf.Previous is { } previous ? new Position(previous, previous.Count - 1) : default;
        }

        /// <summary>Moves from the end of a leaf to the beginning of the next.</summary>
        public Position Settle() =>
            _holder is not ElementLeaf leaf || _at < leaf.Count ? this
            : leaf.Next is null ? default
            : new Position(leaf.Next, 0);

        private RecordState Restamped(in RecordState state) => Leaf?.Restamp is { } restamp ? restamp.Apply(state) : state;
    }
}
