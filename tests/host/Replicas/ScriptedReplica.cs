using System.Globalization;
using System.Text;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Replicas;

/// <summary>A replica that reads and acknowledges when a test tells it to.</summary>
internal sealed class ScriptedReplica : IDisposable
{
    private readonly RespClient _link;

    public ScriptedReplica(TestNode node, string id = "?", long next = -1)
    {
        _link = RespClient.Connect(node.Server.RespEndPoint!);
        _link.Call("REPLCONF", "listening-port", "7");
        _link.Send("PSYNC", id, $"{next}");
        Answer = ReadLine();
        if (Answer != "+CONTINUE")
        {
            _link.ReadExactly(int.Parse(ReadLine()[1..], CultureInfo.InvariantCulture));
        }
    }

    public string Answer { get; }

    public string Next() => string.Join(' ', _link.Read().Items.Select(word => word.Text));

    public void SkipThrough(string command)
    {
        while (Next() != command)
        {
        }
    }

    public void Acknowledge(string offset) => _link.Send("REPLCONF", "ACK", offset);

    public void Dispose() => _link.Dispose();

    private string ReadLine()
    {
        var line = new StringBuilder();
        while (line is not [.., '\r', '\n'])
        {
            line.Append((char)_link.ReadExactly(1)[0]);
        }

        return line.ToString().Trim();
    }
}
