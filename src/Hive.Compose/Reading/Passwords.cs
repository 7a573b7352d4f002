using System.Text.RegularExpressions;

namespace Hive.Compose;

/// <summary>The passwords of a project. A value counts as one by the name of its variable, or as the login in a URL.</summary>
internal sealed partial class Passwords
{
    /// <summary>A shorter value, such as <c>yes</c>, is a switch, and would be found in many texts.</summary>
    private const int Shortest = 4;

    private readonly HashSet<string> _values = [];

    public static bool IsName(string variable) => SecretName().IsMatch(variable) && !PathName().IsMatch(variable);

    /// <summary>Remembers the value if the name is that of a password.</summary>
    public void Note(string variable, string? value)
    {
        bool isSwitch = value is null or "true" or "false" || value.Length < Shortest;
        if (!isSwitch && IsName(variable)) _values.Add(value!);
    }

    public bool AreIn(string text) => LoginInUrl().IsMatch(text) || _values.Any(value => text.Contains(value, StringComparison.Ordinal));

    [GeneratedRegex("(PASS(WORD|WD|PHRASE)?|_PWD?|SECRET|TOKEN|KEY|CREDENTIAL|SALT|AUTH$)S?(?![A-Z])", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    [GeneratedRegex("_(FILE|PATH|DIR)$", RegexOptions.IgnoreCase)]
    private static partial Regex PathName();

    [GeneratedRegex(@"://[^\s/:@]*:[^\s/@]+@")]
    private static partial Regex LoginInUrl();
}
