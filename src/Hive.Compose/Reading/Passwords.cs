using System.Text.RegularExpressions;

namespace Hive.Compose;

/// <summary>
/// Recognizes the passwords of one service. Other services have no say in this, because their changes
/// would otherwise restart this one, or run its Job again.
/// </summary>
internal sealed partial class Passwords(Element service)
{
    private const string Word = "(PASS(WORD|WD|PHRASE)?|_PWD?|SECRET|TOKEN|KEY|CREDENTIAL|SALT)S?";

    /// <summary>A shorter value, such as <c>yes</c>, is a switch, and would be found in many texts.</summary>
    private const int Shortest = 4;

    private readonly string[] _ofEnvironment = [.. service.EntriesOf("environment")
        .Where(variable => IsName(variable.Key))
        .Select(variable => variable.Scalar ?? "")
        .Where(value => value.Length >= Shortest && value is not ("true" or "false"))];

    public static bool IsName(string variable) => SecretName().IsMatch(variable) && !PathName().IsMatch(variable);

    /// <summary>True if a value, or the words of a list, have a password.</summary>
    public bool AreIn(Element? value)
    {
        Element[] parts = [.. value?.Descendants() ?? []];
        return parts.Any(part => part.HasPassword) || AreIn(string.Join(' ', parts.Select(part => part.Scalar)));
    }

    public bool AreIn(string text) =>
        LoginInUrl().IsMatch(text)
        || SecretOption().IsMatch(text)
        || _ofEnvironment.Any(password => text.Contains(password, StringComparison.Ordinal));

    [GeneratedRegex(Word + "(?![A-Z])|AUTH$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    [GeneratedRegex("_(FILE|PATH|DIR)$", RegexOptions.IgnoreCase)]
    private static partial Regex PathName();

    /// <summary>Such as <c>--requirepass x</c> or <c>password=x</c>.</summary>
    [GeneratedRegex(@"--[a-z-]{0,32}" + Word + @" \S|" + Word + @"=\S", RegexOptions.IgnoreCase)]
    private static partial Regex SecretOption();

    [GeneratedRegex(@"://[^\s/:@]*:[^\s/@]+@")]
    private static partial Regex LoginInUrl();
}
