using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;

[assembly: MarekvsPlugin(typeof(Example.Module.BagsModule))]

namespace Example.Module;

public sealed class BagsModule : IModule
{
    private static readonly RecordKind Kind = new(tag: 200, name: "bag entry");
    private static readonly KeyType Type = new("bag", order: 200, isSingle: false, _ => "bagtable", Kind);

    public string Name => "bags";

    public void Register(IModuleRegistry registry)
    {
        registry.AddKeyType(Type);
        registry.AddCommands(
            new("BAG.PUT", 4, CommandFlags.Write | CommandFlags.Fast, KeySpec.One, Put),
            new("BAG.GET", 3, CommandFlags.ReadOnly | CommandFlags.Fast, KeySpec.One, Get));
    }

    private static Reply Put(in CommandCall call) => call.TryOpen(call.Args[1], Type, out Key key)
        ? Reply.Boolean(key.Put(Kind, call.Args[2], call.Args[3]))
        : Reply.WrongType;

    private static Reply Get(in CommandCall call) =>
        !call.TryOpen(call.Args[1], Type, out Key key) ? Reply.WrongType
        : key.TryGet(Kind, call.Args[2], out ElementValue value) ? Reply.Bulk(value.Payload)
        : Reply.Nil;
}
