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

    /// <summary>True if neither the name nor the value of a variable hints at a secret.</summary>
    public static bool IsPlainSetting(string name, string value) =>
        !DoubtfulName().IsMatch(name) && Separator().Split(value).All(IsPlainPart);

    /// <summary>True if a value, or the words of a list, have a password.</summary>
    public bool AreIn(Element? value)
    {
        Element[] parts = [.. value?.Descendants() ?? []];
        return parts.Any(part => part.HasPassword) || AreIn(string.Join(' ', parts.Select(part => part.Scalar)));
    }

    /// <summary>True if a command may have a password. As in <c>environment</c>, the value of any variable may be one.</summary>
    public bool MayBeIn(Element? command) => AreIn(command) || command?.Descendants().Any(part => part.MayBeSecret) == true;

    public bool AreIn(string text) =>
        LoginInUrl().IsMatch(text)
        || SecretOption().IsMatch(text)
        || SecretSetting().IsMatch(text)
        || ShortOption().IsMatch(text)
        || _ofEnvironment.Any(password => text.Contains(password, StringComparison.Ordinal));

    /// <summary>More words than two may be a passphrase.</summary>
    private static bool IsPlainPart(string part) => part.Split('-', '_') is { Length: <= 2 } words && words.All(PlainWord().IsMatch);

    [GeneratedRegex("PASS|PW|SECRET|TOKEN|KEY|CRED|AUTH|SALT|PIN|CODE|LOGIN|USERS|ACCOUNT|LICEN|HOOK", RegexOptions.IgnoreCase)]
    private static partial Regex DoubtfulName();

    [GeneratedRegex(Word + "(?![A-Z])|AUTH$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    /// <summary>A colon separates only a scheme or a port.</summary>
    [GeneratedRegex(@"[,./]|://|:(?=\d{1,5}(?:/|$))")]
    private static partial Regex Separator();

    /// <summary>Such as <c>debug</c>, <c>Berlin</c>, <c>UTC</c>, <c>8080</c> or <c>db1</c>.</summary>
    [GeneratedRegex(@"^([A-Z]?[a-z]{0,16}|[A-Z]{1,8}|\d{1,5}|[a-z]{1,3}\d)\z")]
    private static partial Regex PlainWord();

    [GeneratedRegex("_(FILE|PATH|DIR)$", RegexOptions.IgnoreCase)]
    private static partial Regex PathName();

    /// <summary>Such as <c>--api-token x</c> or <c>requirepass x</c>.</summary>
    [GeneratedRegex("(--[a-z-]{0,32}" + Word + @"|requirepass|password) \S", RegexOptions.IgnoreCase)]
    private static partial Regex SecretOption();

    /// <summary>Such as <c>password=x</c> or <c>"token": "x"</c>.</summary>
    [GeneratedRegex(Word + @"[""']?\s{0,8}[:=]\s{0,8}\S", RegexOptions.IgnoreCase)]
    private static partial Regex SecretSetting();

    /// <summary>The clients of the usual databases, and curl.</summary>
    [GeneratedRegex(@"(mysql|mariadb|mongo|mosquitto_|sqlcmd).* -[pP] ?\S|-cli\b.* -a \S|\s(-[a-zA-Z]{0,8}u|--user)[ =]?[^\s:]+:\S")]
    private static partial Regex ShortOption();

    /// <summary>The second form is that of Go's driver for MySQL.</summary>
    [GeneratedRegex(@"://[^\s/:@]*:[^\s/@]+@|:[^\s/:@]+@tcp\(")]
    private static partial Regex LoginInUrl();
}
