using System.Text.Json.Nodes;
using System.Threading.Channels;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>The changes of a store as watches get them. It is used under the store's lock.</summary>
internal sealed class ChangeFeed
{
    private readonly List<(int Version, string Resource, string Type, JsonNode Item)> _history = [];
    private readonly List<(string Resource, ChannelWriter<JsonNode> Events)> _watches = [];
    private int _forgotten;

    public void Tell(int version, string resource, string type, JsonNode item)
    {
        _history.Add((version, resource, type, item));
        _watches.FindAll(watch => watch.Resource == resource).ForEach(watch => watch.Events.TryWrite(Event(type, item)));
    }

    public ChannelReader<JsonNode> Open(string resource, int since)
    {
        var events = Channel.CreateUnbounded<JsonNode>();
        if (since < _forgotten)
        {
            events.Writer.TryWrite(Event("ERROR", new ApiException(410, "too old resource version").Status));
            events.Writer.Complete();
            return events;
        }

        _history.FindAll(past => past.Resource == resource && past.Version > since)
            .ForEach(past => events.Writer.TryWrite(Event(past.Type, past.Item)));
        _watches.Add((resource, events));
        return events;
    }

    /// <summary>Ends all watches. None can be taken up at a version before the given one.</summary>
    public void End(int forgotten)
    {
        _watches.ForEach(watch => watch.Events.Complete());
        _watches.Clear();
        _forgotten = Math.Max(_forgotten, forgotten);
    }

    private static JsonObject Event(string type, JsonNode item) => new() { ["type"] = type, ["object"] = item.DeepClone() };
}
