using System.Globalization;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>The fields of INFO, or of one of its lines. A field that a node does not have is null.</summary>
internal sealed class InfoFields
{
    private readonly Dictionary<string, string> _fields = [];

    private InfoFields(string text, char betweenFields, char beforeValue)
    {
        foreach (string field in text.Split(betweenFields, StringSplitOptions.TrimEntries))
        {
            if (field.Split(beforeValue, 2) is [string name, string value])
            {
                _fields[name] = value;
            }
        }
    }

    public string? this[string name] => _fields.GetValueOrDefault(name);

    public static InfoFields Parse(string info) => new(info, '\n', ':');

    public double? Number(string name) => double.TryParse(this[name], CultureInfo.InvariantCulture, out double number) ? number : null;

    public string[] List(string name) => this[name]?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];

    public IEnumerable<int> Nodes(string name) => List(name).Select(NumberIn).OfType<int>();

    /// <summary>Numbered lines such as <c>member3:state=down,zone=a</c>.</summary>
    public IEnumerable<(int Number, InfoFields Fields)> Lines(string prefix) =>
        from line in _fields
        let number = line.Key.StartsWith(prefix, StringComparison.Ordinal) ? NumberIn(line.Key[prefix.Length..]) : null
        where number is not null
        select (number.Value, new InfoFields(line.Value, ',', '='));

    private static int? NumberIn(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
}
