using System.Text;

namespace Hive.Operations;

/// <summary>The form in which a workflow carries an object.</summary>
public static class ObjectText
{
    public static string Write<T>(T value) where T : HiveObject => Encoding.UTF8.GetString(HiveJson.Write(value));

    /// <exception cref="OperationRefusal">The text is no such object.</exception>
    public static T Read<T>(string json) where T : HiveObject, new() =>
        HiveJson.Read<T>(Encoding.UTF8.GetBytes(json)).Value ?? throw new OperationRefusal("the operation has an invalid object");
}
