using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;

namespace Marekvs.Testing;

/// <summary>
/// STEPS runs other commands within its own call, as a script does: <c>STEPS SET a 1 | GET b</c> answers with all their
/// replies. The word FAIL ends it with an error, UNDO takes back what came before, PAUSE calls <see cref="OnPause"/>,
/// TELL adds its argument to <see cref="Told"/> and answers how many that has.
/// </summary>
public sealed class StepsModule : IModule
{
    private ModuleTable _table = new();

    public string Name => "steps";

    /// <summary>What PAUSE does.</summary>
    public Action OnPause { get; set; } = static () => { };

    /// <summary>What TELL was given, also in runs that were taken back.</summary>
    public IList<string> Told { get; } = [];

    /// <summary>How often STEPS has begun.</summary>
    public int Runs { get; private set; }

    public void Register(IModuleRegistry registry)
    {
        _table = (ModuleTable)registry;
        _table.AddCommands(new CommandSpec("STEPS", -2, CommandFlags.RunsCommands, KeySpec.None, Run));
    }

    private Reply Run(in CommandCall call)
    {
        Runs++;
        var steps = new List<List<string>> { new() };
        for (int i = 1; i < call.Args.Count; i++)
        {
            string word = System.Text.Encoding.Latin1.GetString(call.Args[i]);
            if (word == "|")
            {
                steps.Add([]);
            }
            else
            {
                steps[^1].Add(word);
            }
        }

        call.Writer.Array(steps.Count);
        foreach (List<string> step in steps)
        {
            switch (step[0])
            {
                case "FAIL":
                    return Reply.Error("ERR as asked"u8);
                case "UNDO":
                    call.Keyspace.TakeBackAll();
                    call.Writer.Write(Reply.Ok);
                    break;
                case "PAUSE":
                    OnPause();
                    call.Writer.Write(Reply.Ok);
                    break;
                case "TELL":
                    Told.Add(step[1]);
                    call.Writer.Integer(Told.Count);
                    break;
                default:
                    CommandArgs args = CommandLine.ToArgs(CommandLine.ToBytes(step));
                    if (!call.TryRun(_table.Find(step)!, args, call.Writer, out Reply reply))
                    {
                        return Reply.None;
                    }

                    call.Writer.Write(reply);
                    break;
            }
        }

        return Reply.Written;
    }
}
