namespace Hive.Terminal;

/// <summary>Asks the user before existing data is changed.</summary>
internal static class Confirmation
{
    /// <param name="otherwise">Message if the answer is no.</param>
    public static bool Ask(string question, string otherwise)
    {
        if (Console.IsInputRedirected)
        {
            Console.Error.WriteLine(
                $"hive: {otherwise}: there is no terminal for the question; --yes continues without it, --dry-run only shows what would change");
            return false;
        }
        Console.Write($"{question} [y/N] ");
        if (Console.ReadLine()?.Trim() is "y" or "Y" or "yes") return true;
        Console.Error.WriteLine($"hive: {otherwise}");
        return false;
    }
}
