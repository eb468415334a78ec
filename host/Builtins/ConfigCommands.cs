using System.Text;
using System.Text.Unicode;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Builtins;

/// <summary>CONFIG and its subcommands.</summary>
internal sealed class ConfigCommands(
    ServerContext server, IReadOnlyList<ConfigParameter> parameters, ConfigRewrite rewrite, ResetCounters counters)
{
    private readonly Lock _changingTls = new();
    private readonly OrderedDictionary<string, ConfigParameter> _byName = new(
        parameters.SelectMany(parameter => parameter.Names, (parameter, name) => KeyValuePair.Create(name, parameter))
            .DistinctBy(pair => pair.Key),
        StringComparer.OrdinalIgnoreCase);

    public Reply Get(in CommandCall call)
    {
        List<string> found = [];
        foreach (string name in _byName.Keys)
        {
            for (int i = 2; i < call.Args.Count; i++)
            {
                if (GlobPattern.Matches(call.Args[i], Encoding.ASCII.GetBytes(name), ignoreCase: true))
                {
                    found.Add(name);
                    break;
                }
            }
        }

        call.Writer.Map(found.Count);
        foreach (string name in found)
        {
            call.Writer.Bulk(name);
            call.Writer.Bulk(_byName[name].Get());
        }

        return Reply.Written;
    }

    /// <summary>Changes all of the given parameters or none.</summary>
    public Reply Set(in CommandCall call)
    {
        if (call.Args.Count % 2 != 0)
        {
            return Reply.Error("ERR wrong number of arguments for 'config|set' command"u8);
        }

        Redact(call);
        List<ConfigParameter> set = [];
        HashSet<string> named = new(StringComparer.OrdinalIgnoreCase);
        List<Action> changes = [];
        for (int i = 2; i < call.Args.Count; i += 2)
        {
            string name = Encoding.UTF8.GetString(call.Args[i]);
            if (Find(name) is not { } parameter)
            {
                return Reply.Error($"ERR Unknown option or number of arguments for CONFIG SET - '{name}'");
            }

            if (!named.Add(name))
            {
                return Refuse(name, "duplicate parameter");
            }

            if (parameter.Set is null)
            {
                return Refuse(name, "can't set immutable config");
            }

            if (!Utf8.IsValid(call.Args[i + 1]))
            {
                return Refuse(name, "argument must be UTF-8 text");
            }

            if (parameter.Set(Encoding.UTF8.GetString(call.Args[i + 1]), out Action change) is { } mistake)
            {
                return Refuse(name, mistake);
            }

            set.Add(parameter);
            changes.Add(change);
        }

        ILookup<bool, Action> byTls = set.Zip(changes).ToLookup(pair => pair.First.IsOfTls, pair => pair.Second);
        if (set.Find(parameter => parameter.IsOfTls) is { } first && ChangeTls([.. byTls[true]]) is { } failure)
        {
            return Refuse(first.Name, failure);
        }

        byTls[false].ToList().ForEach(change => change());
        server.FollowEviction();
        server.Config.RaiseChanged();
        rewrite.Note(set);
        return Reply.Ok;
    }

    public Reply ResetStatistics(in CommandCall call)
    {
        server.Statistics.Reset();
        counters.Reset();
        server.InfoFields.ToList().ForEach(static fields => fields.ResetStatistics());
        server.Clients.Accounts.Slots?.Reset();
        foreach (Commands.CommandEntry entry in server.Table.All)
        {
            entry.ResetFigures();
        }

        return Reply.Ok;
    }

    /// <summary>These alone can fail after their values were found right, so they go first.</summary>
    private string? ChangeTls(List<Action> changes)
    {
        lock (_changingTls)
        {
            changes.ForEach(change => change());
            return server.Tls.Apply();
        }
    }

    private ConfigParameter? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Keeps secrets from monitors and logs, whatever becomes of the command.</summary>
    private void Redact(in CommandCall call)
    {
        for (int i = 2; i < call.Args.Count - 1; i += 2)
        {
            if (call.Session is Session session && Find(Encoding.UTF8.GetString(call.Args[i])) is { IsSecret: true })
            {
                session.Redact(Caller.BitOf(i + 1));
            }
        }
    }

    private static Reply Refuse(string name, string mistake) => Reply.Error(
        $"ERR CONFIG SET failed (possibly related to argument '{name.ToLowerInvariant()}') - {mistake}");
}
