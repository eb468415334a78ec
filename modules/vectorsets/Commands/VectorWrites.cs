using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.VectorSets.Records;
using static Marekvs.Modules.VectorSets.Commands.VectorArguments;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>VADD, VREM and VSETATTR. They change records only; the indexer follows.</summary>
internal sealed class VectorWrites(WritePacer pacer)
{
    public Reply Add(in CommandCall call)
    {
        int at = 2;
        long reduced = TakesValue(call.Args, ref at, "REDUCE") ? ReadInteger(call.Args[at++], 1, Limits.VectorDimensionsMax, "vector specification") : 0;
        double[] values = ReadVector(call.Args, ref at);
        if (reduced > values.Length)
        {
            throw InvalidVector;
        }

        if (at == call.Args.Count)
        {
            return Reply.WrongArity(call.Command);
        }

        (Quantization quantization, int m, int ef, int? attributesAt) = ReadOptions(call.Args, at + 1);
        VectorShape asked = reduced == 0 ? new(quantization, m, values.Length, 0) : new(quantization, m, (int)reduced, values.Length);
        Key key = Open(call);
        VectorShape shape = VectorRecords.ShapeOf(key) ?? asked;
        CheckShape(asked, shape, values.Length);
        var vector = StoredVector.Create(shape, ef, shape.InputDimensions == 0 ? values : Project(values, shape));

        // A master has accepted it, and the copy must have the same elements.
        if (!float.IsFinite(vector.Norm) && !call.Keyspace.IsOfMaster)
        {
            throw InvalidVector;
        }

        DeleteIfEmpty(key);
        ReadOnlySpan<byte> name = call.Args[at];
        key.Put(VectorRecords.Shape, [], shape.ToBytes(), new PutOptions(ifChanged: true));
        bool isNew = key.Put(VectorRecords.Vector, name, vector.Payload);
        if (isNew && attributesAt is not null)
        {
            key.Put(VectorRecords.Attributes, name, call.Args[attributesAt.Value]);
        }
        else if (isNew || attributesAt is not null)
        {
            VectorRecords.SetAttributes(key, name, attributesAt is null ? [] : call.Args[attributesAt.Value]);
        }

        Pace(call, key);
        call.Writer.Boolean(isNew);
        return Reply.Written;
    }

    public Reply Remove(in CommandCall call)
    {
        Key key = Open(call);
        Pace(call, key);
        call.Writer.Boolean(key.Remove(VectorRecords.Vector, call.Args[2]));
        VectorRecords.SetAttributes(key, call.Args[2], []);
        DeleteIfEmpty(key);
        return Reply.Written;
    }

    public static Reply SetAttributes(in CommandCall call)
    {
        Key key = Open(call);
        bool exists = key.TryGet(VectorRecords.Vector, call.Args[2], out _);
        if (exists)
        {
            VectorRecords.SetAttributes(key, call.Args[2], call.Args[3]);
        }

        call.Writer.Boolean(exists);
        return Reply.Written;
    }

    private static (Quantization Quantization, int M, int Ef, int? AttributesAt) ReadOptions(CommandArgs args, int at)
    {
        (Quantization quantization, int m, int ef, int? attributesAt) = (Quantization.Int8, VectorShape.DefaultM, StoredVector.DefaultEf, (int?)null);
        for (; at < args.Count; at++)
        {
            if (TakesValue(args, ref at, "EF"))
            {
                ef = (int)ReadInteger(args[at], 1, Limits.VectorEfMax, "EF");
            }
            else if (TakesValue(args, ref at, "M"))
            {
                m = (int)ReadInteger(args[at], Limits.VectorLinksMin, Limits.VectorLinksMax, "M");
            }
            else if (TakesValue(args, ref at, "SETATTR"))
            {
                attributesAt = at;
            }
            else
            {
                // CAS asks for the neighbours to be found on another thread, as they always are.
                quantization = Is(args[at], "Q8") ? Quantization.Int8
                    : Is(args[at], "BIN") ? Quantization.Binary
                    : Is(args[at], "NOQUANT") ? Quantization.None
                    : Is(args[at], "CAS") ? quantization
                    : throw new VectorCommandException("ERR invalid option after element");
            }
        }

        return (quantization, m, ef, attributesAt);
    }

    private static void CheckShape(VectorShape asked, VectorShape shape, int given)
    {
        (bool isReduced, bool asksReduced) = (shape.InputDimensions != 0, asked.InputDimensions != 0);
        string? error = asked.Quantization != shape.Quantization ? "ERR asked quantization mismatch with existing vector set"
            : asked.M != shape.M ? "ERR asked M value mismatch with existing vector set"
            : (isReduced ? !asksReduced || asked.Dimensions != shape.Dimensions : given != shape.Dimensions) ? DimensionMismatch(given, shape).Message
            : asksReduced && !isReduced ? "ERR cannot add projection to existing set without projection"
            : !shape.IsValid ? $"ERR the product of the dimensions before and after REDUCE may be at most {Limits.VectorProjectionWeightsMax}"
            : null;
        if (error is not null)
        {
            throw new VectorCommandException(error);
        }
    }

    /// <summary>Takes the shape along, and attributes that have outlived their elements.</summary>
    private static void DeleteIfEmpty(Key key)
    {
        if (key.Exists && key.CountOf(VectorRecords.Vector) == 0)
        {
            key.Delete();
        }
    }

    private void Pace(in CommandCall call, Key key)
    {
        if (key.CountOf(VectorRecords.Vector) > Limits.VectorScanElementsMax)
        {
            ISession session = call.Session;
            call.Keyspace.AfterCommit(() =>
            {
                if (pacer.Admit() is { } turn)
                {
                    session.HoldReply(turn);
                }
            });
        }
    }
}
