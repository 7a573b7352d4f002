namespace Hive.Fuzz;

/// <summary>A parser that reads data from outside.</summary>
/// <param name="Name">The name on the command line.</param>
/// <param name="Samples">Valid inputs, which are modified.</param>
/// <param name="Read">Reads an input. It must not throw, for any input.</param>
public sealed record Parser(string Name, IReadOnlyList<byte[]> Samples, Action<byte[]> Read)
{
    /// <summary>A parser that refuses broken input with one type of exception. It must accept the samples.</summary>
    public static Parser Refusing<TRefusal>(string name, byte[][] samples, Action<byte[]> read) where TRefusal : Exception =>
        new(name, samples, bytes =>
        {
            try
            {
                read(bytes);
            }
            catch (TRefusal) when (!samples.Contains(bytes))
            {
                // A refusal is the right answer to broken input.
            }
        });

    public static byte[][] Texts(params string[] texts) => [.. texts.Select(System.Text.Encoding.UTF8.GetBytes)];
}
