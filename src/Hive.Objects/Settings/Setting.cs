using System.Diagnostics.CodeAnalysis;

namespace Hive.Objects;

/// <summary>One setting of a cluster. <see cref="SettingTable"/> lists all of them.</summary>
/// <param name="Default">The value as a user would write it.</param>
/// <param name="Expected">The allowed values, for errors and for the reference page.</param>
/// <param name="Description">The text of the reference page.</param>
public abstract record Setting(string Name, string Default, string Expected, string Description)
{
    /// <summary>True if drones carry the setting out. Those of release 0.1.0 do not.</summary>
    public bool IsForDrones { get; init; }

    /// <summary>The maximum characters of a new value. A longer one that is already stored still applies.</summary>
    public virtual int Longest { get; init; } = 4096;

    /// <summary>Drops what <c>"$(cat FILE)"</c> leaves of a Windows file: the byte order mark and the carriage returns.</summary>
    public static string Clean(string text) => UserText.Clean(text.TrimEnd('\r'));

    /// <summary>Why the text is not a value of this setting. Null if it is one.</summary>
    public string? Check(string text)
    {
        if (text.Contains("PRIVATE KEY", StringComparison.Ordinal)) return $"{Name} cannot have a private key; it needs {Expected}";
        return text.Length > Longest ? $"{Name} cannot have {text.Length} characters; the limit is {Longest}" : Refusal(Clean(text));
    }

    internal virtual string? Refusal(string text) => TryRead(text, out _) ? null : $"{Name} cannot be {Shown(text)}; it needs {Expected}";

    /// <summary>The content of a file is not repeated, because it may be a secret. Neither is the login of an address.</summary>
    private protected static string Shown(string text)
    {
        if (text.Length > 300 || text.Contains('\n')) return $"this text of {text.Length} characters";
        int at = text.LastIndexOf('@'), colon = text.IndexOf(':');
        return colon >= 0 && at > colon ? $"\"{text[..colon]}:***{text[at..]}\"" : $"\"{text}\"";
    }

    internal abstract bool TryRead(string text, [NotNullWhen(true)] out object? value);
}

/// <summary>Converts the text of a setting. False if the text is not allowed.</summary>
public delegate bool SettingParser<T>(string text, [MaybeNullWhen(false)] out T value);

/// <inheritdoc/>
public record Setting<T>(string Name, string Default, string Expected, string Description, SettingParser<T> Parse)
    : Setting(Name, Default, Expected, Description) where T : notnull
{
    internal override bool TryRead(string text, [NotNullWhen(true)] out object? value)
    {
        value = Parse(text, out T? parsed) ? parsed : null;
        return value is not null;
    }
}
