namespace Hive.Objects.Contracts;

/// <summary>The words with which <c>DiskPressure</c> names what fills a disk. Diagnoses choose a remedy by them.</summary>
public static class DiskUsers
{
    public const string Claim = "claim", IdleVolume = "unused or deleted volume";
    public const string PushedImages = "pushed images", FinishedPods = "finished pods";
}
