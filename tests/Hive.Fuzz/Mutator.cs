using System.Text;

namespace Hive.Fuzz;

/// <summary>Creates invalid inputs from valid ones. The same random source gives the same input.</summary>
internal sealed class Mutator(IReadOnlyList<byte[]> samples)
{
    private const int MaxBytes = 256 * 1024;
    private const int MaxChanges = 8;

    /// <summary>Text that has a meaning for one of the parsers.</summary>
    private static readonly byte[][] Pieces =
    [
        .. new[]
        {
            "{", "}", "[", "]", "\"", ",", ":", "null", "true", "{}", "[]", "0", "-1", "1e999", "9223372036854775808", "0.1", "\\ud800",
            "\\u0000", "\n", "- ", "&a ", "*a", "<<: *a", "? ",
            "|\n", "---\n", "!!str ", "\"$patch\":\"delete\"", "\"$patch\":\"replace\"", "\"$retainKeys\":[]",
            "\"$setElementOrder/containers\":[]", "/-", "~1", "\"op\":\"copy\"", "\"op\":\"move\"",
            "metadata", "name", "f:", "k:{}", "v:1", "=", "!=", " in (", ")", "..", "/", "%", "k8s\0",
        }.Select(Encoding.UTF8.GetBytes),
        [0], [0xff], [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01], [0xff, 0xff, 0xff, 0x7f], [0xff, 0xff, 0xff, 0xff],
        [0, 0, 0, 0x80], [0xef, 0xbb, 0xbf], [0xc3, 0x28],
    ];

    private static readonly string[] Values =
        ["null", "true", "-1", "2147483647", "1e99", "\"\"", "\"\\u0000\"",
            "\"\\ud800\"", "{}", "[]", "[null]", "[[1]]", "{\"a\":null}"];

    public byte[] Next(Random random)
    {
        var input = new List<byte>(samples[random.Next(samples.Count)]);
        int changes = random.Next(MaxChanges + 1);
        for (int i = 0; i < changes; i++) Change(input, random);
        if (input.Count > MaxBytes) input.RemoveRange(MaxBytes, input.Count - MaxBytes);
        return [.. input];
    }

    private void Change(List<byte> input, Random random)
    {
        int at = random.Next(input.Count + 1), left = input.Count - at;
        switch (random.Next(11))
        {
            case 0 when left > 0:
                input[at] ^= (byte)(1 << random.Next(8));
                break;
            case 1 when left > 0:
                input[at] = (byte)random.Next(256);
                break;
            case 2 when left > 0:
                input.RemoveRange(at, random.Next(1, Math.Min(left, 64) + 1));
                break;
            case 3 when left > 0:
                input.RemoveRange(at, left);
                break;
            case 4:
                input.InsertRange(at, Pieces[random.Next(Pieces.Length)]);
                break;
            case 5 when left > 0:
                byte[] piece = Pieces[random.Next(Pieces.Length)];
                for (int i = 0; i < Math.Min(piece.Length, left); i++) input[at + i] = piece[i];
                break;
            case 6 when left > 0:
                input.InsertRange(random.Next(input.Count), input.GetRange(at, random.Next(1, left + 1)));
                break;
            case 7:
                byte[] other = samples[random.Next(samples.Count)];
                int from = random.Next(other.Length + 1);
                input.InsertRange(at, other.AsSpan(from, random.Next(other.Length - from + 1)).ToArray());
                break;
            case 8:
                // Deep nesting and great length can cause stack overflows and quadratic time.
                Repeat(input, at, random);
                break;
            case 9 or 10:
                ReplaceValue(input, at, random);
                break;
        }
    }

    /// <summary>Gives the next field of JSON or YAML another type. The syntax mostly stays valid.</summary>
    private static void ReplaceValue(List<byte> input, int at, Random random)
    {
        int start = input.IndexOf((byte)':', at) + 1, end = start;
        if (start == 0) return;
        for (int depth = 0; end < input.Count && (depth > 0 || !",}]\n"u8.Contains(input[end])); end++)
        {
            depth += (char)input[end] switch { '{' or '[' => 1, '}' or ']' => -1, _ => 0 };
        }
        input.RemoveRange(start, end - start);
        input.InsertRange(start, Encoding.UTF8.GetBytes(" " + Values[random.Next(Values.Length)]));
    }

    private static void Repeat(List<byte> input, int at, Random random)
    {
        byte[] piece = random.Next(2) == 0 || at == input.Count
            ? Pieces[random.Next(Pieces.Length)]
            : [.. input.GetRange(at, random.Next(1, Math.Min(input.Count - at, 32) + 1))];
        int times = 1 << random.Next(1, 15);
        byte[] repeated = new byte[Math.Min(MaxBytes, piece.Length * times)];
        for (int i = 0; i < repeated.Length; i++) repeated[i] = piece[i % piece.Length];
        input.InsertRange(at, repeated);
    }
}
