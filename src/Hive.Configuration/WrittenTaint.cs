using Hive.Objects;

namespace Hive.Configuration;

/// <summary>A taint in the cluster file, written as for <c>kubectl taint</c>.</summary>
internal static class WrittenTaint
{
    /// <summary>Null unless the text is <c>KEY[=VALUE]:EFFECT</c>.</summary>
    public static Taint? Read(string text)
    {
        if (text.Split(':') is not [var pair, ("NoSchedule" or "PreferNoSchedule" or "NoExecute") and var effect]) return null;
        string[] parts = pair.Split('=', 2);
        string key = parts[0], value = parts.ElementAtOrDefault(1) ?? "";
        if (Names.QualifiedName(key) is not null || Names.LabelValue(value) is not null) return null;
        return new Taint { Key = key, Value = value, Effect = effect };
    }

    /// <summary>What is wrong with a drone's taints. Null if nothing is.</summary>
    public static string? Problem(IReadOnlyList<string> texts)
    {
        var seen = new HashSet<(string, string)>();
        foreach (string text in texts)
        {
            if (Read(text) is not { } taint)
            {
                return $"the taint \"{text}\" is not KEY[=VALUE]:EFFECT with the effect NoSchedule, PreferNoSchedule or NoExecute";
            }
            if (!seen.Add((taint.Key, taint.Effect))) return $"the taint \"{text}\" has the key and the effect of an earlier one";
        }
        return null;
    }
}
