// The address of your Skep server. serve.mjs replaces this file with the address on its command line.
export const serverUrl = 'https://skep.example.org:4000';
