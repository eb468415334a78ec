namespace Marekvs.Modules.Search.Text;

/// <summary>The Levenshtein distance, one row at a time. A row has the distances between the text so far and each prefix of a word.</summary>
internal static class Levenshtein
{
    /// <summary>Fills the row for an empty text.</summary>
    public static void Start(Span<int> row)
    {
        for (int i = 0; i < row.Length; i++)
        {
            row[i] = i;
        }
    }

    /// <summary>Appends a character to the text.</summary>
    /// <returns>The least distance in the row. No longer text has a smaller one.</returns>
    public static int Append<T>(Span<int> row, ReadOnlySpan<T> word, T character)
        where T : IEquatable<T>
    {
        int diagonal = row[0]++;
        int least = row[0];
        for (int i = 1; i < row.Length; i++)
        {
            (row[i], diagonal) = (Math.Min(diagonal + (word[i - 1].Equals(character) ? 0 : 1), Math.Min(row[i], row[i - 1]) + 1), row[i]);
            least = Math.Min(least, row[i]);
        }

        return least;
    }
}
