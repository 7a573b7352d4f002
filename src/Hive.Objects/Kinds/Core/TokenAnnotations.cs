namespace Hive.Objects;

/// <summary>The annotations by which a Secret with a token names its service account.</summary>
public static class TokenAnnotations
{
    public const string AccountName = "kubernetes.io/service-account.name";
    public const string AccountUid = "kubernetes.io/service-account.uid";
}
