namespace Hive.Diagnoses;

/// <summary>
/// Reads the variables that a container gets from Secrets, such as the command of a Compose service.
/// A rule may search them for the names of Services, and must not quote them.
/// </summary>
internal static class SecretVariables
{
    private const int LongestValue = 8192;

    /// <summary>Returns the container with the values of those variables. Without the right to read Secrets, they stay empty.</summary>
    public static Container Resolve(NamespaceView space, Container container)
    {
        bool readsSecrets = container.Env.Any(variable => variable.ValueFrom?.SecretKeyRef is not null);
        if (!readsSecrets || !space.MayList<Secret>()) return container;
        return container with { Env = [.. space.Budget.Each(container.Env).Select(variable => Resolve(space, variable))] };
    }

    private static EnvVar Resolve(NamespaceView space, EnvVar variable)
    {
        if (variable.ValueFrom?.SecretKeyRef is not { } source || space.Find<Secret>(source.Name) is not { } secret) return variable;
        bool isShort = secret.Data.TryGetValue(source.Key, out Bytes value) && value.Span.Length <= LongestValue;
        return isShort ? variable with { Value = System.Text.Encoding.UTF8.GetString(value.Span) } : variable;
    }
}
