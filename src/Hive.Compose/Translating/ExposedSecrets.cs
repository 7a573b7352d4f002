namespace Hive.Compose;

/// <summary>Warns if a password is in a Secret, and also stands in the pod, where a viewer can read it.</summary>
internal static class ExposedSecrets
{
    /// <summary>Other variables, such as a port, are in the Secret only because they come from the same file.</summary>
    private static readonly string[] SecretWords = ["PASS", "PWD", "SECRET", "TOKEN", "KEY"];

    private static readonly string[] ReadableKeys =
        ["command", "entrypoint", "healthcheck", "labels", "annotations", "post_start", "pre_stop"];

    public static void Check(ServiceScope service)
    {
        Element[] passwords = [.. service.Project.Services.SelectMany(one => one.Source.EntriesOf("environment")).Where(IsPassword)];
        IEnumerable<Element> readable = ReadableKeys.Select(key => service.Source.Mapping!.GetValueOrDefault(key)).OfType<Element>();
        foreach (Element key in readable)
        {
            Element? password = passwords.FirstOrDefault(one => key.Descendants().Any(value => Contains(value, one)));
            if (password is null) continue;
            service.Remarks.Warn(key, $"all who may read pods see the value of {password.Key} here. "
                + $"Let the container's shell read it from its environment, as in \"$${password.Key}\"");
        }
    }

    private static bool IsPassword(Element variable) =>
        variable is { IsFromVariable: true, Scalar.Length: > 0 }
        && SecretWords.Any(word => variable.Key.Contains(word, StringComparison.OrdinalIgnoreCase));

    private static bool Contains(Element value, Element password) =>
        value.IsFromVariable && value.Scalar?.Contains(password.Text, StringComparison.Ordinal) == true;
}
