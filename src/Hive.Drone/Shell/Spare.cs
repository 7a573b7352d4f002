namespace Hive.Drone.Shell;

/// <summary>Files that no running pod needs.</summary>
/// <param name="Name">Differs from the names of all other spare files.</param>
/// <param name="Bytes">An estimate of what the removal frees.</param>
internal sealed record Spare(string Name, long Bytes, Func<CancellationToken, Task> RemoveAsync)
{
    /// <summary>The runtime's id of the image. The containers of finished pods may still have it.</summary>
    public string? ImageId { get; init; }
}
